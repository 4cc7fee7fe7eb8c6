'use strict';
/* What happened: the last failover in a few words, and the time line. */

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
  const order = page.present.guards?.failovers.find((f) => f.master === change.old && Math.abs(f.at_ms - change.at_ms) < 10000);
  const orderedBy = order && `${peerName(page.present, order.guard)} ordered the failover`;
  if (guards?.guards)
    return chainStep('plain', [many(+guards.guards, 'guard')], guards.isRevoked ? 'revoked its lease' : 'confirmed the crash', orderedBy);
  if (guards && !fail)
    return chainStep('plain', ['This guard'], guards.isRevoked ? 'revoked its lease' : 'saw the crash', orderedBy || 'it did not order the failover itself');
  if (order)
    return chainStep('plain', [peerName(page.present, order.guard)], 'ordered the failover');
  const reporters = verdict && reportedBy(verdict).length ? reportedBy(verdict).slice(1)
    : node?.accusers ? several(node.accusers.map((a) => a.node), node.reports) : [];
  if (reporters.length || fail)
    return chainStep('plain', reporters.length ? reporters : ['A majority of the masters'], 'reported the failure', fail && clock(fail.at_ms));
  return chainStep('plain', ['Cause unknown'], 'this node did not see who decided');
}

function drawLast(view, atMs) {
  const found = lastFailover(atMs);
  byId('last').hidden = !found;
  if (!found)
    return;
  const {change, fail, first} = found, node = view.nodes.get(change.old);
  const together = past.events.filter((e) => e.event === '+switch-master' && e.at_ms <= atMs && e.at_ms > change.at_ms - 30000).length;
  const oldMaster = [link(change.old, node ? nameOf(node) : clientAddress(change.old_address))];
  const isPlanned = past.events.some((e) => e.event === '+guard-switchover' && e.result === 'ok' && e.node === change.old &&
    Math.abs(e.at_ms - change.at_ms) < 10000);
  const hasFailed = !isPlanned && Boolean(fail || first || outageOf(change));
  const isAfterStart = change.old === page.present.self?.id && Math.abs(change.at_ms - startOf(page.present)) < STARTUP_MS;
  const cause = guardsOf(change, atMs)?.isRevoked === false ? 'crashed' : fail ? 'failed' : 'stopped answering';
  byId('last-kind').textContent = isPlanned ? 'Last switchover' : hasFailed ? 'Last failover' : 'Last change of master';
  byId('last-more').textContent = together > 1 ? `of ${count(together)} in 30 s` : '';
  show(byId('last-story'), el('ol', {class: 'chain'},
    hasFailed ? chainStep('bad', oldMaster, cause, clock((first || fail || change).at_ms))
      : chainStep('calm', oldMaster, isPlanned ? 'handed over' : isAfterStart ? 'restarted, and lost its slots' : 'lost its slots', clock(change.at_ms)),
    isPlanned ? chainStep('plain', ['Planned switchover'], "at an operator's request") : decisionStep(found, node, atMs),
    chainStep('new', [link(change.new, change.name || clientAddress(change.new_address))],
      `took its ${many(+change.slots, 'slot')}`, outageOf(change) || clock(change.at_ms))));
}

/* ---- the time line ---- */

const shownKinds = {
  main: (about) => about !== 'links',
  failures: (about) => about === 'failures',
  changes: (about) => about === 'changes',
  links: (about) => about === 'links',
  all: () => true,
};

const HOLD_LOOK = 4;

/* An unstable member is also flagged as suspected, although it answers. */
const isEchoOfHold = (e, i) => /^([+-]pfail|-fail)$/.test(e.event) && past.events.slice(Math.max(0, i - HOLD_LOOK), i + HOLD_LOOK)
  .some((other) => other.node === e.node && other.event.endsWith('unstable') && Math.abs(other.at_ms - e.at_ms) < 100);

/* Of a failover the new roles and the slots are said already; who joins or restarts tells its name
 * a moment later. */
const isEcho = (e, i) => isEchoOfHold(e, i) || e.event === '+role' || (e.event === '+slots' && (e.isStartup || past.heirs.get(e.old) === e.new)) ||
  (e.event === '+service' && ((e.state === 'down' && (page.state.node || !page.state.service)) || isUnchecked(e))) ||
  (e.event === '+name' && (!e.old || !e.new)) || (e.event === '+address' && e.old.startsWith(':'));

const TOGETHER_MS = 3000, TOGETHER_LOOK = 8;
const STORM_MAX_MS = 30000; // the events of a large fleet never pause
const STORM_SHARE = 4; // fewer entries are shown during a storm, because each stands for hundreds of events

/* In a storm one entry stands for all of a kind that came together, whatever came between. */
function entriesOf(kind, ids, atMs, max) {
  const entries = [];
  for (let i = past.events.length - 1; i >= 0; i--) {
    const e = past.events[i], about = sentenceKind(e);
    // An event that is newer than the view waits for the next view, so that their counts agree.
    if (e.at_ms > atMs || e.seq > page.present.events || !shownKinds[kind](about) || (kind === 'main' && isEcho(e, i)))
      continue;
    if (isFleet(page.present) && /epoch|state/.test(e.event))
      continue;
    if (ids && !ids.has(e.node) && !ids.has(e.old) && !ids.has(e.new) && !ids.has(e.other))
      continue;
    if (!ids && page.state.service && e.service !== page.state.service.toLowerCase())
      continue;
    const group = !ids && entries.slice(-TOGETHER_LOOK).find((others) =>
      others[0].event === e.event && others[0].state === e.state && others.at(-1).at_ms - e.at_ms < TOGETHER_MS &&
      others[0].at_ms - e.at_ms < STORM_MAX_MS);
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
  const words = e.isStartup && e.event === '+node' ? 'nodes were discovered'
    : e.event === '+service' ? `instances are ${e.state}` : groupWords[e.event] || `times ${e.event}`;
  const recovered = e.event === '+fail' && !isPaged(page.present) ? ids.filter((id) => page.present.nodes.get(id)?.state !== 'failed').length : 0;
  return entryElement(e, tone, [`${hasGap(group.at(-1).at_ms, e.at_ms) ? 'At least ' : ''}${count(words.startsWith('nodes') ? ids.length : group.length)} `,
    isFleet(page.present) ? words.replace('nodes', 'members') : words],
    [...several(ids.slice(0, GROUP_NAMES), ids.length), recovered ? `; ${count(recovered)} since recovered or removed` : '']);
}

const groupWords = {
  '+fail': 'nodes have failed', '-fail': 'nodes are back', '+pfail': 'nodes do not answer', '-pfail': 'nodes answer again',
  '+switch-master': 'shards have new masters', '+node': 'nodes joined', '-node': 'nodes were removed',
  '+role': 'nodes have new roles', '+slots': 'slot moves', '+epoch': 'nodes have new epochs',
  '+left': 'nodes have left', '-left': 'nodes have joined again', '+tags': 'nodes have new tags', '-service': 'instances were removed',
  '+unstable': 'nodes are unstable', '-unstable': 'nodes are no longer unstable',
  '+link': 'connections came up', '-link': 'connections closed', '+name': 'nodes were renamed', '+address': 'nodes moved',
};

function entryElement(e, tone, title, detail) {
  return el('li', {class: tone}, el('a', {class: 'at', href: addressWith({at: e.at_ms}), 'data-at': e.at_ms,
    title: 'See the cluster as it was then'}, el('time', {datetime: new Date(e.at_ms).toISOString()}, clock(e.at_ms))),
  el('div', {}, el('b', {}, ...title), detail.length ? el('p', {}, ...detail) : null));
}

const subjectWord = () => isFleet(page.present) ? 'member' : 'shard';

function drawStory(node, shards, atMs, max) {
  const shard = node && shards.find(({id, others}) => id === node.id || others.includes(node));
  const ids = page.state.node ? new Set([page.state.node, ...shard ? [shard.id, ...shard.others.map(({id}) => id)] : []]) : null;
  const [entries, more] = entriesOf(page.state.show, ids, atMs, hasGap(page.present.taken_ms, Infinity) && !ids ? max / STORM_SHARE : max);
  byId('events-title').textContent = ids ? `Events of this ${subjectWord()}` : page.state.service ? 'Events of this service' : 'Events';
  byId('skipped').hidden = Boolean(ids || page.state.service) || !hasGap(page.present.taken_ms - STORM_MAX_MS, Infinity) || past.gaps.at(-1)[0] === 0;
  byId('older').hidden = !more;
  const items = entries.flatMap((group) => group.length < GROUP_MIN ? group.map((e) => [e]) : [group])
    .sort(([a], [b]) => b.order - a.order).map(entry);
  show(byId('story'), ...items.length ? items : [el('li', {class: 'none'}, el('p', {}, nothing(ids)))]);
}

function nothing(ids) {
  if (isPaged(page.present))
    return 'No such events among the recent ones.';
  return ids ? `No events for this ${subjectWord()} since hearsay started.` : 'No such events since hearsay started.';
}
