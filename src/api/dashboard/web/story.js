'use strict';
/* What happened: the last failover in a few words, what needs somebody now, and the time line. */

const STORY_STEP = 60; // entries shown at first, and more with each "Older"

/* ---- the last failover ---- */

/* What the guards told of it: only the one that sent the order knows who agreed and how long it took. */
function guardsOf(change, atMs) {
  const told = past.events.filter((e) => e.node === change.old && e.at_ms <= atMs &&
    Math.abs(e.at_ms - change.at_ms) < 10000 && /^[+]guard-(dead|revoked|told|replaced)$/.test(e.event) && e.how !== 'observe');
  return told.length ? Object.assign({isRevoked: told.some((e) => e.event === '+guard-revoked')}, ...told) : null;
}

/* Which master died last, who accused it, and who took its place. */
function lastFailover(atMs) {
  const {events} = past;
  let i = events.length - 1;
  while (i >= 0 && !(events[i].event === '+switch-master' && events[i].at_ms <= atMs))
    i--;
  const change = events[i], found = {change};
  if (!change)
    return null;
  for (i--; i >= 0 && events[i].at_ms > change.at_ms - 600000; i--) {
    const e = events[i];
    if (e.node !== change.old)
      continue;
    if (e.event === '+fail')
      found.fail ??= e;
    else if (/^[+](pfail|guard-dead|guard-revoked)$/.test(e.event))
      found.first = e;
    else if (/^(-p?fail|[+]guard-back|[+]switch-master)$/.test(e.event))
      break;
  }
  return found;
}

const chainStep = (tone, title, ...lines) =>
  el('li', {class: tone}, el('b', {}, ...title), lines.filter(Boolean).map((line) => el('span', {}, line)));

/* Who decided on the failover. */
function decisionStep({change, fail, first}, node, atMs) {
  const guards = guardsOf(change, atMs), verdict = fail || first;
  if (guards?.guards)
    return chainStep('plain', [many(+guards.guards, 'guard')], guards.isRevoked ? 'revoked its lease' : 'confirmed the crash');
  if (guards && !fail)
    return chainStep('plain', ['This guard'], guards.isRevoked ? 'revoked its lease' : 'saw the crash', 'it did not order the failover itself');
  const reporters = verdict && reportedBy(verdict).length ? reportedBy(verdict).slice(1)
    : node?.accusers ? several(node.accusers.map((a) => a.node), node.reports) : [];
  if (reporters.length || fail)
    return chainStep('plain', reporters.length ? reporters : ['A majority of the masters'], 'reported the failure', fail && clock(fail.at_ms));
  return chainStep('plain', ['CLUSTER FAILOVER'], 'was sent to a replica');
}

function drawLast(view, atMs) {
  const found = lastFailover(atMs);
  byId('last').hidden = !found;
  if (!found)
    return;
  const {change, fail, first} = found, node = view.nodes.get(change.old);
  const together = past.events.filter((e) => e.event === '+switch-master' && e.at_ms <= atMs && e.at_ms > change.at_ms - 30000).length;
  const isPlanned = change.no_master_ms === '0' || (!fail && !first && !outageOf(change));
  const oldMaster = [link(change.old, node ? nameOf(node) : clientAddress(change.old_address))];
  const cause = guardsOf(change, atMs)?.isRevoked === false ? 'crashed' : fail ? 'failed' : 'stopped answering';
  byId('last-kind').textContent = isPlanned ? 'Last switchover' : 'Last failover';
  byId('last-more').textContent = together > 1 ? `of ${count(together)} in 30 s` : '';
  show(byId('last-story'), el('ol', {class: 'chain'},
    isPlanned ? chainStep('calm', oldMaster, 'handed over', clock(change.at_ms))
      : chainStep('bad', oldMaster, cause, clock((first || fail || change).at_ms)),
    isPlanned ? chainStep('plain', ['Planned switchover'], 'the old master was still running') : decisionStep(found, node, atMs),
    chainStep('new', [link(change.new, change.name || clientAddress(change.new_address))],
      `took its ${many(+change.slots, 'slot')}`, outageOf(change) || clock(change.at_ms))));
}

/* ---- what needs a look ---- */

const CARDS_MAX = 6, ALIKE_MAX = 2; // more that are dead and replaced have one card

/* The dead master whose place was taken in this shard. */
const replacedIn = (shard, heirs) => shard.trouble >= 3 && shard.trouble < 5 &&
  shard.others.find((node) => node.state === 'failed' && heirs.get(node.id) === shard.id);

function cardOf(shard, view, heirs) {
  const {master, others} = shard, dead = others.filter((node) => node.state === 'failed');
  const well = others.filter((node) => node.state === 'well');
  const since = (node) => node.crashed_since_ms ?? node.fenced_since_ms ?? node.fail_since_ms ?? node.pfail_since_ms;
  const forHow = (node) => since(node) ? ` for ${span(since(node))}` : '';
  if (master.guard) {
    const left = [...view.nodes.values()].filter((node) => node.guard && node.state === 'well').length;
    return [master.state === 'failed' ? 'warn' : 'note', ['The guard ', link(master.id), master.state === 'failed' ? ' has failed' : ' does not answer', forHow(master)],
      [`${many(left, 'other')} ${left === 1 ? 'is' : 'are'} left; a failover needs a majority of the guards.`]];
  }
  if (shard.trouble === 6)
    return ['bad', [link(master.id), hasCrashed(master) ? ' crashed' : ' has failed'],
      [`${many(master.slots, 'slot')} without a master${forHow(master)}. `, well.length ? `${many(well.length, 'replica')} can take over.` : 'No replica is left: restart the master.']];
  if (shard.trouble === 5)
    return ['warn', [link(master.id), ' does not answer', forHow(master)], view.past ? [] : explain(master, view)];
  const replaced = replacedIn(shard, heirs);
  if (replaced)
    return ['note', [link(replaced.id), ' is down and was replaced'], [link(shard.id), ` has its slots; ${well.length ? many(well.length, 'replica') + ' left' : 'no replica is left'}.`]];
  if (shard.trouble >= 3)
    return [shard.trouble === 4 ? 'warn' : 'note', [`${many(dead.length, 'replica')} of `, link(shard.id), dead.length === 1 ? ' has failed' : ' have failed'],
      [well.length ? `${many(well.length, 'replica')} left.` : 'None is left: the shard cannot fail over.']];
  const silent = others.find((node) => node.state === 'suspected');
  return ['note', [link(silent.id), ' does not answer', forHow(silent)], ['A replica of ', link(shard.id), '.']];
}

/* What would be gone with one host, or one zone; a shard is named once. */
function risksOf(view) {
  const cards = [], seen = new Set();
  for (const [where, what, place] of [['on one host', view.one_host, hostOf], ['in one zone', view.one_zone, (node) => node.zone]]) {
    if (!what || view.past)
      continue;
    const master = view.nodes.get(what.master), first = what.first.filter((id) => !seen.has(id));
    if (master)
      cards.push(['note', [`${many(what.masters, 'master')} are ${where}: ${place(master)}`],
        ['If it fails, the other masters have no quorum. Switch some over to replicas elsewhere.']]);
    for (const id of first.slice(0, ALIKE_MAX))
      cards.push(['note', [link(id), ` and its replicas are ${where}: ${place(view.nodes.get(id))}`],
        ['If it fails, the whole shard is lost. Move a replica elsewhere.']]);
    if (what.shards > ALIKE_MAX && first.length > ALIKE_MAX)
      cards.push(['note', [`${many(what.shards - ALIKE_MAX, 'more shard')} are ${where} each`], ['HEARSAY GUARD CHECK lists them.']]);
    first.forEach((id) => seen.add(id));
  }
  return cards;
}

function drawCards(view, shards, heirs) {
  const troubled = shards.filter((shard) => shard.trouble > 1);
  const replaced = troubled.map((shard) => replacedIn(shard, heirs)).filter(Boolean);
  const isFolded = replaced.length > ALIKE_MAX;
  const single = isFolded ? troubled.filter((shard) => !replacedIn(shard, heirs)) : troubled;
  const cards = single.slice(0, CARDS_MAX).map((shard) => card(...cardOf(shard, view, heirs)));
  if (single.length > CARDS_MAX)
    cards.push(card('more', [`${many(single.length - CARDS_MAX, 'shard')} more`], ['They come first in each group below.']));
  if (isFolded)
    cards.push(card('note', [`${count(replaced.length)} masters are down and were replaced`],
      several(replaced.slice(0, GROUP_NAMES).map(({id}) => id), replaced.length)));
  cards.unshift(...ownProblems(view).map((problem) => card(...problem)));
  cards.push(...risksOf(view).map((risk) => card(...risk)));
  byId('trouble').hidden = cards.length === 0;
  show(byId('cards'), ...cards);
}

const card = (tone, title, detail) => el('li', {class: `card ${tone}`}, el('b', {}, ...title), el('p', {}, ...detail));

/* ---- the time line ---- */

const shownKinds = {
  main: (about) => about !== 'links',
  failures: (about) => about === 'failures',
  changes: (about) => about === 'changes',
  links: (about) => about === 'links',
  all: () => true,
};

/* Of a failover the new roles and the slots are said already; who joins or restarts tells its name
 * a moment later. */
const isEcho = (e) => e.event === '+role' || (e.event === '+slots' && (e.isStartup || past.heirs.get(e.old) === e.new)) ||
  (e.event === '+name' && (!e.old || !e.new)) || (e.event === '+address' && e.old.startsWith(':'));

const TOGETHER_MS = 3000, TOGETHER_LOOK = 8;

/* In a storm one entry stands for all of a kind that came together, whatever came between. */
function entriesOf(kind, ids, atMs, max) {
  const entries = [];
  for (let i = past.events.length - 1; i >= 0; i--) {
    const e = past.events[i], about = sentenceKind(e);
    // An event that is newer than the view waits for the next view, so that their counts agree.
    if (e.at_ms > atMs || e.seq > page.present.events || !shownKinds[kind](about) || (kind === 'main' && isEcho(e)))
      continue;
    if (ids && !ids.has(e.node) && !ids.has(e.old) && !ids.has(e.new) && !ids.has(e.other))
      continue;
    const group = !ids && entries.slice(-TOGETHER_LOOK).find((others) =>
      others[0].event === e.event && others.at(-1).at_ms - e.at_ms < TOGETHER_MS);
    if (group) {
      group.push(e);
      continue;
    }
    if (entries.length === max)
      return [entries, true];
    entries.push([e]);
  }
  return [entries, false];
}

const kinds = new Map();

function sentenceKind(e) {
  if (!kinds.has(e.event))
    kinds.set(e.event, sentence(e)[0]);
  return kinds.get(e.event);
}

const GROUP_MIN = 4, GROUP_NAMES = 3;

function entry(group) {
  const [e] = group, [, tone, title, detail] = sentence(e);
  if (group.length === 1)
    return entryElement(e, tone, title, detail);
  const ids = [...new Set(group.map((one) => one.node || one.new))];
  const words = e.isStartup && e.event === '+node' ? 'nodes were discovered' : groupWords[e.event] || `times ${e.event}`;
  const recovered = e.event === '+fail' ? ids.filter((id) => page.present.nodes.get(id)?.state !== 'failed').length : 0;
  return entryElement(e, tone, [`${count(words.startsWith('nodes') ? ids.length : group.length)} ${words}`],
    [...several(ids.slice(0, GROUP_NAMES), ids.length), recovered ? `; ${count(recovered)} since recovered or removed` : '']);
}

const groupWords = {
  '+fail': 'nodes have failed', '-fail': 'nodes are back', '+pfail': 'nodes do not answer', '-pfail': 'nodes answer again',
  '+switch-master': 'shards have new masters', '+node': 'nodes joined', '-node': 'nodes were removed',
  '+role': 'nodes have new roles', '+slots': 'slot moves', '+epoch': 'nodes have new epochs',
  '+link': 'connections came up', '-link': 'connections closed', '+name': 'nodes were renamed', '+address': 'nodes moved',
};

function entryElement(e, tone, title, detail) {
  return el('li', {class: tone}, el('a', {class: 'at', href: addressWith({at: e.at_ms}), 'data-at': e.at_ms,
    title: 'See the cluster as it was then'}, el('time', {datetime: new Date(e.at_ms).toISOString()}, clock(e.at_ms))),
  el('div', {}, el('b', {}, ...title), detail.length ? el('p', {}, ...detail) : null));
}

function drawStory(node, shards, atMs, max) {
  const shard = node && shards.find(({id, others}) => id === node.id || others.includes(node));
  const ids = page.state.node ? new Set([page.state.node, ...shard ? [shard.id, ...shard.others.map(({id}) => id)] : []]) : null;
  const [entries, more] = entriesOf(page.state.show, ids, atMs, max);
  byId('events-title').textContent = ids ? 'Events of this shard' : 'Events';
  byId('older').hidden = !more;
  const items = entries.flatMap((group) => group.length < GROUP_MIN ? group.map((e) => [e]) : [group])
    .sort(([a], [b]) => b.order - a.order).map(entry);
  show(byId('story'), ...items.length ? items : [el('li', {class: 'none'}, el('p', {}, nothing(ids)))]);
}

function nothing(ids) {
  return ids ? 'No events for this shard since hearsay started.' : 'No such events since hearsay started.';
}
