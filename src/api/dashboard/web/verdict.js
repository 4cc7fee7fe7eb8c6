'use strict';
/* The headline and the tab title: the verdict of the node's health report, in a few words. */

const STARTUP_MS = 10000; // a node that has just started is still learning the cluster

const isStarting = (view) => view.self?.uptime_ms < STARTUP_MS;

/* Whether what is shown may no longer be true. */
const isStale = () => page.state.at === null && Boolean(source.lostAt || page.present.health?.verdict === 'unknown');

/* [tone, text] */
function staleVerdict(view) {
  if (source.lostAt)
    return ['unknown', 'No connection to hearsay'];
  if (view.monitor?.state === 'searching' && isStarting(view))
    return ['unknown', 'Connecting to the cluster'];
  return ['bad', {searching: 'No cluster found', lost: 'No server answers',
    ambiguous: 'The seeds belong to different clusters'}[view.monitor?.state] || 'The view of the cluster is stale'];
}

/* There is no report for the past. */
function recollection(view) {
  if (view.moment)
    return ['unknown', witnessWords(view)[0]];
  const down = [...view.nodes.values()].filter((node) => node.state !== 'well');
  const slots = down.reduce((sum, node) => sum + node.slots, 0);
  const noun = isFleet(view) ? 'member' : 'node';
  return ['unknown', down.length === 0 ? `No ${noun} was known to be down`
    : `${many(down.length, noun)}${slots ? ` with ${many(slots, 'slot')}` : ''} ${down.length === 1 ? 'was' : 'were'} down`];
}

/* "2 members have failed, 1 is unstable" */
function troubleOfMembers(totals) {
  const phrases = {failed: ['has failed', 'have failed'], suspected: ['is suspected', 'are suspected'], unstable: ['is unstable', 'are unstable']};
  return Object.entries(phrases).filter(([status]) => totals[status] > 0).map(([status, [one, more]], i) =>
    `${i ? count(totals[status]) : many(totals[status], 'member')} ${totals[status] === 1 ? one : more}`).join(', ');
}

const toleratesLosses = (view) => !view.past && Boolean(view.health?.problems.some(isTolerated));

/* [tone, text] */
function verdictOf(view) {
  if (isStale())
    return staleVerdict(view);
  if (view.past || !view.health)
    return recollection(view);
  const {verdict, scope, summary, problems, masters, masters_up: up, slots_served: served} = view.health;
  const worst = problems[0]?.severity, tone = worst === 'outage' ? 'bad' : worst && worst !== 'advice' ? 'warn' : 'good';
  if (isPaged(view) && isFleet(view) && problems[0]?.code === 'node-down')
    return [tone, troubleOfMembers(view.totals)];
  if (verdict === 'healthy' && (toleratesLosses(view) || summary.includes('restarting')))
    return [tone, capital(summary)];
  if (verdict === 'healthy' && scope === 'membership' && view.totals?.failing > 0)
    return ['warn', `All members are up, but ${many(view.totals.failing, 'instance is', 'instances are')} failing`];
  if (scope !== 'slots')
    return [tone, verdict !== 'healthy' ? capital(summary) : scope === 'host' ? 'This agent works' : 'All members are up'];
  if (verdict === 'down')
    return ['bad', masters === 0 ? 'No slots are assigned'
      : 'The cluster is down: ' + (up < masters ? `${count(masters - up)} of ${many(masters, 'master')} unreachable` : summary)];
  if (served < SLOTS)
    return ['bad', `${many(SLOTS - served, 'slot')} ${SLOTS - served === 1 ? 'is' : 'are'} not served`];
  return [tone, tone === 'bad' ? capital(summary) : 'All slots are served'];
}

function totalsOf(view, nodes) {
  if (view.moment)
    return {all: null, ...view.moment.witnessed};
  if (isPaged(view))
    return {...view.totals, all: view.totals.ok + view.totals.failed + view.totals.suspected + view.totals.unstable};
  const countOf = (state) => nodes.filter((node) => node.state === state).length;
  return {all: nodes.length, failed: countOf('failed'), suspected: countOf('suspected')};
}

function drawVerdict(view, shards) {
  const nodes = [...view.nodes.values()], {all, failed, suspected, unstable, services, instances} = totalsOf(view, nodes);
  const guards = view.moment ? 0 : view.monitor ? view.guards?.known : nodes.filter((node) => node.guard).length;
  const [tone, text] = verdictOf(view), slotted = shards.filter((shard) => shard.master.slots > 0).length;
  const self = view.self || nodes.find((node) => node.flags.includes('myself'));
  const name = page.present.cluster_name;
  byId('verdict').className = tone;
  byId('verdict-text').textContent = view.past && !view.moment ? `${text} at ${clock(view.taken_ms)}` : text;
  byId('shards-title').textContent = hasShards(view) ? 'Shards' : 'Members';
  byId('version').textContent = view.self?.version || '';
  document.body.classList.toggle('stale', isStale() || source.isOld);
  show(byId('figures'), ...[
    ...all === null ? [] : [[count(all), (isFleet(view) ? 'member' : 'node') + (all === 1 ? '' : 's'), '']],
    ...services ? [[count(instances), instances === 1 ? 'instance' : 'instances', '']] : [],
    ...hasShards(view) && !isPaged(view) && !view.moment ? [[count(slotted), slotted === 1 ? 'shard' : 'shards', '']] : [],
    ...guards ? [[count(guards), guards === 1 ? 'guard' : 'guards', '']] : [],
    ...nodes.some((node) => node.lease) && !view.past ? [[count(nodes.filter((node) => node.lease === 'leased').length), 'leased', '']] : [],
    ...isStale() || failed === undefined ? [] : [[count(failed), 'failed', failed ? 'bad' : ''], [count(suspected), 'suspected', suspected ? 'warn' : '']],
    ...unstable && !isStale() ? [[count(unstable), 'unstable', 'warn']] : [],
  ].map(([n, word, mark]) => el('li', {class: toleratesLosses(view) ? null : mark || null}, el('b', {}, n), ` ${word}`)),
  self && el('li', {class: 'self'}, ...name ? [el('b', {id: 'cluster-name'}, name), ', '] : [], ...view.monitor ? [self.name ? `monitored by ${self.name}` : 'monitor mode'] : ['seen by ', link(self.id)]));
  document.title = `${tone === 'warn' && failed ? `${count(failed)} failed` : text} \u2013 ${name ? `${name} \u2013 ` : ''}hearsay${self?.name ? ` ${self.name}` : ''}`;
}
