'use strict';
/* What happened, and the view as it was at any moment of that.
 *
 * Events have old and new values, so a view of the past is the present one with all that
 * came since undone, newest first. */

const EVENTS_MAX = 20000; // the oldest give way

const past = {
  events: [], // oldest first
  told: 0, // in all
  wasUp: false, // whether the cluster state has changed since the node started
  heirs: new Map(), // dead master -> who took its place
  names: new Map(), // of the nodes in these events, which a paged view may lack
  bearers: new Map(), // name -> the ID that has it in these events, or null if several do
  gaps: [], // [from, to] in Unix ms: the node skipped events of these times
  states: new Map(), // of each node, as the events so far tell it
};

/* Dead masters and who took their places. Who is a master again, without having taken one, begins
 * anew: it was reset. */
function inherit(heirs, e) {
  if (e.event === '+switch-master') {
    heirs.delete(e.old); // to the end of the order
    heirs.set(e.old, e.new);
    heirs.delete(e.new);
  } else if (e.event === '+role' && e.new === 'master') {
    heirs.delete(e.node);
  }
}

const statesAfter = {
  '+pfail': 'suspected', '+fail': 'failed', '+guard-dead': 'failed', '+guard-revoked': 'failed',
  '+node': 'well', '-pfail': 'well', '-fail': 'well', '+guard-back': 'well',
};

/* When the serving process started. A film has no such process. */
const startOf = ({self, taken_ms: takenMs}) => self ? takenMs - self.uptime_ms : -Infinity;

/* Records with an event the state that it changed from, where the event does not say. */
function remember(event) {
  const {events, heirs, states} = past;
  const before = event.before = states.get(event.node) || 'well';
  const hasRejoined = event.event === '+role' && event.new === 'replica';
  const after = hasRejoined ? 'well' : statesAfter[event.event];
  if (after && !(after === 'suspected' && before === 'failed'))
    states.set(event.node, after);
  // A member learns the cluster after its start. Those events are no recovery from an outage.
  event.isStartup = page.present && isFleet(page.present)
    ? event.event === '+node' && event.at_ms < startOf(page.present) + STARTUP_MS
    : !past.wasUp && !page.present?.monitor;
  past.wasUp ||= event.event === '+state' || event.event === '+lost';
  inherit(heirs, event);
  event.order = past.told++;
  events.push(event);
  rememberName(event);
  if (events.length > EVENTS_MAX * 1.1) {
    events.splice(0, events.length - EVENTS_MAX);
    past.names.clear();
    past.bearers.clear();
    events.forEach(rememberName);
    past.states = new Map([...states].filter(([, state]) => state !== 'well').slice(-EVENTS_MAX));
    past.gaps = past.gaps.filter(([, toMs]) => toMs >= events[0].at_ms);
  }
}

function rememberName({node, name, address}) {
  if (!node)
    return;
  past.names.set(node, name || clientAddress(address || ''));
  if (name)
    past.bearers.set(name, past.bearers.has(name) && past.bearers.get(name) !== node ? null : node);
}

const hasGap = (fromMs, toMs) => past.gaps.some((gap) => gap[0] <= toMs && gap[1] >= fromMs);

const undo = {
  '+node': (view, e) => view.nodes.delete(e.node),
  '-node': (view, e) => view.nodes.set(e.node, {
    id: e.node, name: e.name, hostname: '', address: e.address, role: e.role, master: e.master || null,
    slots: +e.slots, flags: [e.role === 'replica' ? 'slave' : 'master'], state: e.before, epoch: 0}),
  '+left': (view, e) => undo['-node'](view, {...e, slots: 0}),
  '-left': (view, e) => view.nodes.delete(e.node),
  '+pfail': (view, e) => change(view, e.node, {state: e.before}),
  '+guard-dead': (view, e) => change(view, e.node, {state: e.before}),
  '+guard-revoked': (view, e) => change(view, e.node, {state: e.before}),
  '+guard-back': (view, e) => change(view, e.node, {state: 'failed'}),
  '-pfail': (view, e) => change(view, e.node, {state: 'suspected'}),
  '+fail': (view, e) => change(view, e.node, {state: e.before}),
  '-fail': (view, e) => change(view, e.node, {state: 'failed'}),
  '+role': (view, e) => change(view, e.node, {role: e.old, master: e.old_master || null,
    ...e.before === 'well' ? {} : {state: e.before}}),
  '+epoch': (view, e) => change(view, e.node, {epoch: +e.old}),
  '+address': (view, e) => change(view, e.node, {address: e.old}),
  '+name': (view, e) => change(view, e.node, {name: e.old, hostname: e.old_hostname}),
  '+state': (view, e) => { view.state = e.old; },
  '+slots': (view, e) => giveBack(view, e),
};

/* Nodes of the present are not touched: what changes is a copy. */
function change(view, id, values) {
  const node = view.nodes.get(id);
  if (node)
    view.nodes.set(id, {...node, ...values});
}

/* An event names sixteen ranges at most; what is beyond them is only counted. */
function giveBack(view, e) {
  const taken = view.nodes.get(e.new), given = view.nodes.get(e.old);
  if (taken)
    change(view, e.new, {slots: taken.slots - e.n});
  if (given)
    change(view, e.old, {slots: given.slots + +e.n});
  for (const range of e.slots ? e.slots.split(',') : []) {
    const [first, last = first] = range.split('-').map(Number);
    for (let slot = first; slot <= last; slot++)
      view.owners[slot] = e.old || null;
  }
}

function viewAt(present, atMs) {
  const view = {...present, nodes: new Map([...present.nodes].map(([id, node]) => [id, node.replication || node.services ? {...node, replication: undefined, services: undefined} : node])),
    owners: Array(SLOTS).fill(null)};
  for (const [first, last, id] of present.slots)
    view.owners.fill(id, first, last + 1);
  const later = past.events.slice(past.events.findLastIndex((e) => e.at_ms <= atMs) + 1);
  if (isPaged(present)) {
    for (const e of later.filter(({node}) => node && !view.nodes.has(node)))
      undo['-node'](view, {address: '', ...e, slots: 0, before: 'well'});
    for (const [id, node] of view.nodes)
      view.nodes.set(id, {...node, status: undefined});
  }
  for (const e of later.reverse())
    undo[e.event]?.(view, e);
  view.slots = runsOf(view.owners);
  view.taken_ms = atMs;
  view.past = true;
  view.isUncertain = atMs < startOf(present) || later.some(({event}) => event === '+lost' && !isPaged(present));
  return view;
}

function runsOf(owners) {
  const runs = [];
  for (let first = 0, last; first < SLOTS; first = last + 1) {
    for (last = first; last + 1 < SLOTS && owners[last + 1] === owners[first];)
      last++;
    if (owners[first])
      runs.push([first, last, owners[first]]);
  }
  return runs;
}

/* Who had taken whose place by then. */
function heirsAt(atMs) {
  if (atMs === null)
    return past.heirs;
  const heirs = new Map();
  for (const e of past.events)
    if (e.at_ms <= atMs)
      inherit(heirs, e);
  return heirs;
}
