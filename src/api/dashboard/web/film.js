'use strict';
/* Where a report of the simulator has what it shows: a film of one node's view, inside the file.
 *
 * It is a list of moments: {at_ms, view, nodes}, with what differs from the one before. Of the
 * differences the events are made that a living node would have told. */

const lined = (node) => ({node: node.id, name: node.name, address: node.address, role: node.role});

function differences(old, now, at_ms) {
  const events = [], tell = (event, rest) => events.push({event, at_ms, ...rest});
  for (const node of now.nodes.values()) {
    const was = old.nodes.get(node.id), about = lined(node);
    const accusers = (node.accusers || []).map((accuser) => accuser.node).join();
    if (!was) {
      tell('+node', {...about, master: node.master});
      continue;
    }
    if (was.state !== node.state) {
      const kind = {failed: '+fail', suspected: '+pfail', well: was.state === 'failed' ? '-fail' : '-pfail'}[node.state];
      tell(kind, {...about, slots: node.slots, reports: node.reports || 0, quorum: now.quorum, accusers});
    }
    if (was.role !== node.role || was.master !== node.master)
      tell('+role', {...about, old: was.role, new: node.role, old_master: was.master, new_master: node.master});
    if (was.epoch !== node.epoch)
      tell('+epoch', {...about, old: was.epoch, new: node.epoch});
  }
  for (const node of old.nodes.values())
    now.nodes.has(node.id) || tell('-node', {...lined(node), master: node.master, slots: node.slots});
  if (old.slots !== now.slots)
    moves(old, now).forEach(([event, rest]) => tell(event, rest));
  if (old.state !== now.state)
    tell('+state', {old: old.state, new: now.state, slots_ok: SLOTS - lostSlots(now), slots_fail: lostSlots(now), slots_pfail: 0});
  return events;
}

const lostSlots = (view) => view.slots.reduce((sum, [first, last, id]) =>
  sum - (view.nodes.get(id)?.state === 'failed' ? 0 : last - first + 1), SLOTS);

function ownersOf(view) {
  const owners = Array(SLOTS).fill('');
  for (const [first, last, id] of view.slots)
    owners.fill(id, first, last + 1);
  return owners;
}

/* Slots that changed hands, and what that was if a replica took them from its master. */
function moves(old, now) {
  const before = ownersOf(old), after = ownersOf(now), pairs = new Map();
  for (let slot = 0; slot < SLOTS; slot++)
    if (before[slot] !== after[slot]) {
      const pair = `${before[slot]} ${after[slot]}`;
      (pairs.get(pair) || pairs.set(pair, []).get(pair)).push(slot);
    }
  return [...pairs].flatMap(([pair, slots]) => {
    const [from, to] = pair.split(' '), heir = now.nodes.get(to), dead = now.nodes.get(from);
    const told = [['+slots', {old: from, new: to, slots: textOfSlots(slots), n: slots.length}]];
    if (heir && dead && old.nodes.get(to)?.master === from)
      told.push(['+switch-master', {...lined(heir), old: from, old_address: dead.address, new: to,
        new_address: heir.address, slots: slots.length, epoch: heir.epoch}]);
    return told;
  });
}

function textOfSlots(slots) {
  const ranges = [];
  for (const slot of slots)
    if (ranges.at(-1)?.[1] === slot - 1)
      ranges.at(-1)[1] = slot;
    else
      ranges.push([slot, slot]);
  return ranges.map(([first, last]) => first === last ? first : `${first}-${last}`).join();
}

let film = [];

/* Adds a moment to the view, whose nodes it changes. */
function advance(view, {at_ms, whole, view: rest, nodes}) {
  const next = {...view, ...rest, taken_ms: at_ms, nodes: whole || !view ? new Map() : view.nodes};
  for (const node of nodes)
    next.nodes.set(node.id, {...node, state: stateOf(node)});
  return next;
}

const filmAt = (atMs) => ({...film.filter((one, i) => i === 0 || one.at_ms <= atMs).reduce(advance, null), taken_ms: atMs, past: true});

function playFilm(moments) {
  let view = null;
  film = moments;
  for (const one of moments) {
    const next = advance(view && {...view, nodes: new Map(view.nodes)}, one);
    if (view)
      differences(view, next, one.at_ms).forEach(remember);
    view = next;
  }
  page.present = view;
  draw();
}
