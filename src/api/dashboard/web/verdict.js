'use strict';
/* The headline and the tab title: what clients of the cluster experience. */

const STARTUP_MS = 10000; // a node that has just started is still learning the cluster

const isStarting = (view) => view.self?.uptime_ms < STARTUP_MS;

/* Whether what is shown may no longer be true. */
const isStale = () => page.state.at === null && Boolean(source.lostAt || page.present.monitor?.stale);

/* How many slots have an owner in each state, and how many have none. */
function slotsByState(view) {
  const slots = {well: 0, suspected: 0, failed: 0, unassigned: SLOTS};
  for (const [first, last, id] of view.slots) {
    slots[view.nodes.get(id)?.state || 'well'] += last - first + 1;
    slots.unassigned -= last - first + 1;
  }
  return slots;
}

/* [tone, text] */
function staleVerdict(view) {
  if (source.lostAt)
    return ['unknown', 'No connection to hearsay'];
  if (view.monitor.state === 'searching' && isStarting(view))
    return ['unknown', 'Connecting to the cluster'];
  return ['bad', {searching: 'No cluster found', lost: 'No server answers',
    ambiguous: 'The seeds belong to different clusters'}[view.monitor.state] || 'The view of the cluster is stale'];
}

/* [tone, text] */
function verdictOf(view, shards) {
  if (isStale())
    return staleVerdict(view);
  const slots = slotsByState(view), unserved = SLOTS - slots.well;
  const [is, are] = view.past ? ['was', 'were'] : ['is', 'are'];
  const masters = shards.map(({master}) => master).filter((master) => master.slots > 0);
  const down = masters.filter((master) => master.state !== 'well').length;
  const isLearning = view.past ? !past.events.some((e) => e.event === '+state' && e.at_ms <= view.taken_ms) : isStarting(view);
  if (view.state !== 'ok' && down === 0 && isLearning && !view.monitor)
    return ['unknown', 'Connecting to the cluster'];
  if (slots.unassigned === SLOTS)
    return ['bad', `No slots ${are} assigned`];
  if (view.state !== 'ok')
    return ['bad', `The cluster ${is} down` + (down > 0 ? `: ${count(down)} of ${many(masters.length, 'master')} unreachable`
      : unserved > 0 ? `: ${many(unserved, 'slot')} unassigned` : '')];
  if (unserved > 0)
    return ['bad', `${many(unserved, 'slot')} ${unserved === 1 ? is : are} not ${unserved === slots.suspected ? 'responding' : 'served'}`];
  const needsAttention = shards.some((shard) => shard.trouble > 1) || ownProblems(view).some(([tone]) => tone !== 'note');
  return [needsAttention ? 'warn' : 'good', `All slots ${are} served`];
}

/* Cards about the monitor and the guards: [tone, title, detail]. */
function ownProblems({past: isPast, monitor, guards, self, nodes}) {
  const cards = [];
  if (isPast || isStarting({self}))
    return cards;
  if (monitor?.stale && monitor.age_ms !== undefined)
    cards.push(['bad', ['This view is stale'], [`A server last answered ${span(monitor.age_ms)} ago.`]]);
  for (const problem of monitor?.problems || [])
    cards.push([monitor.stale ? 'bad' : 'note', ['Monitor'], [problem]]);
  if (guards?.paused_s > 0)
    cards.push(['warn', ['The guards are paused'], [`Failovers are left to the servers for another ${span(guards.paused_s * 1000)}.`]]);
  else if (guards && !guards.can_act)
    cards.push(['warn', ['The guards cannot fail over now'], ['HEARSAY GUARD CHECK says why.']]);
  else if (monitor && guards?.up < guards?.known)
    cards.push(['warn', [`${guards.known - guards.up} of ${guards.known} guards unreachable`], ['The others still have a quorum.']]);
  return [...cards, ...leaseProblems([...nodes.values()])];
}

/* Masters whose agents have no fence are unprotected by the operator's choice. */
function leaseProblems(nodes) {
  const unleased = nodes.filter(({lease}) => lease && !['leased', 'no-fence', 'arming'].includes(lease));
  if (unleased.length === 0)
    return [];
  return [['note', [`${many(unleased.length, 'master')} without a lease`],
    [link(unleased[0].id), `: ${unleased[0].lease_text}. A loss of the host would wait for the node timeout.`]]];
}

function drawVerdict(view, shards) {
  const nodes = [...view.nodes.values()], failed = nodes.filter((node) => node.state === 'failed').length;
  const suspected = nodes.filter((node) => node.state === 'suspected').length;
  const guards = view.monitor ? view.guards?.known : nodes.filter((node) => node.guard).length;
  const [tone, text] = verdictOf(view, shards), slotted = shards.filter((shard) => shard.master.slots > 0).length;
  const self = view.self || nodes.find((node) => node.flags.includes('myself'));
  byId('verdict').className = tone;
  byId('verdict-text').textContent = view.past ? `${text} at ${clock(view.taken_ms)}` : text;
  byId('version').textContent = view.self?.version || '';
  document.body.classList.toggle('stale', isStale());
  show(byId('figures'), ...[
    [count(nodes.length), nodes.length === 1 ? 'node' : 'nodes', ''],
    [count(slotted), slotted === 1 ? 'shard' : 'shards', ''],
    ...guards ? [[count(guards), guards === 1 ? 'guard' : 'guards', '']] : [],
    ...nodes.some((node) => node.lease) && !view.past ? [[count(nodes.filter((node) => node.lease === 'leased').length), 'leased', '']] : [],
    ...isStale() ? [] : [[count(failed), 'failed', failed ? 'bad' : ''], [count(suspected), 'suspected', suspected ? 'warn' : '']],
  ].map(([n, word, mark]) => el('li', {class: mark || null}, el('b', {}, n), ` ${word}`)),
  self && el('li', {class: 'self'}, ...view.monitor ? [self.name ? `monitored by ${self.name}` : 'monitor mode'] : ['seen by ', link(self.id)]));
  document.title = `${tone === 'warn' && failed ? `${count(failed)} failed` : text} \u2013 hearsay${self?.name ? ` ${self.name}` : ''}`;
}
