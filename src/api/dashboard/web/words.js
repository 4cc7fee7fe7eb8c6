'use strict';
/* Events as sentences: what happened, and why. */

/* A node as a link to its panel; what a peer chose for a name is shown as it is. */
function link(id, text) {
  const node = page.present && page.present.nodes.get(id);
  const shown = text || (node ? nameOf(node) : id ? past.names.get(id) || id.slice(0, 8) : 'unassigned');
  return id ? el('a', {href: addressWith({node: id, ...page.present && !isFleet(page.present) && {service: ''}}), 'data-node': id, class: 'who'}, shown) : shown;
}

/* Hosts from one image often share a name, so the address then tells them apart. */
const isSharedName = (e) => e.address && past.bearers.get(e.name) === null;
const who = (e) => link(e.node, isSharedName(e) ? `${e.name} (${clientAddress(e.address)})` : e.name || clientAddress(e.address || ''));
const roleWord = (role) => isFleet(page.present) ? 'member' : role;
const isUnchecked = (e) => e.error === 'not checked yet';
/* An ID need not name its service. */
const instanceOf = ({service, port, instance = service}) => el('a', {href: serviceAddress(service)},
  instance === service ? `${service}:${port}` : instance.includes(service) ? instance : `${instance} (${service})`);
const ofSlots = (n) => n > 0 ? ` of ${many(+n, 'slot')}` : '';

/* "a, b and 830 more", of those an event or a node names and those that are only counted. */
function several(ids, total) {
  const parts = [], more = total - ids.length;
  ids.forEach((id, i) => {
    parts.push(i === 0 ? '' : i === ids.length - 1 && more <= 0 ? ' and ' : ', ', link(id));
  });
  return more > 0 ? [...parts, ids.length ? ` and ${count(more)} more` : many(more, roleWord('master'))] : parts;
}

function reportedBy(e) {
  const ids = (e.accusers || '').split(',').filter(Boolean);
  return +e.reports > 0 || ids.length > 0 ? ['reported by ', ...several(ids, Math.max(+e.reports || 0, ids.length))] : [];
}

function whyFailed(e) {
  const by = reportedBy(e);
  return [...by.length ? by : [hasShards(page.present) ? 'a majority of the masters agreed' : 'several members agreed'], `; the quorum is ${count(e.quorum)}`,
    by.length > 0 && +e.reports === e.quorum - 1 ? ', counting the node that decided' : ''];
}

const lasted = (e) => e.after_ms > 0 ? [`after ${span(+e.after_ms)}`] : [];
const other = (e) => link(e.other, e.other_name);

/* The one duration of a failover. The guard that promoted the replica has measured it best. */
function outageOf(change) {
  const replaced = past.events.findLast((e) => e.event === '+guard-replaced' && e.node === change.old &&
    Math.abs(e.at_ms - change.at_ms) < 10000);
  const ms = replaced && change.no_master_ms !== '0' ? +replaced.after_ms : +change.no_master_ms;
  return ms > 0 ? `without a master for ${span(ms)}` : '';
}

/* event: [category, tone, title, detail]. Tones: bad, warn, new, good, plain. */
const sentences = {
  '+fail': (e) => ['failures', 'bad', [who(e), ' has failed'], [isFleet(page.present) ? '' : `a ${e.role}${ofSlots(e.slots)}; `, ...whyFailed(e)]],
  '-fail': (e) => ['failures', 'good', [who(e), ' is back'], lasted(e)],
  '+pfail': (e) => ['failures', 'warn', [who(e), ' does not answer'],
    [+e.silent_ms > 0 ? `for ${span(+e.silent_ms)}` : 'suspected', ...reportedBy(e).length ? ['; ', ...reportedBy(e)] : []]],
  '-pfail': (e) => ['failures', 'good', [who(e), ' answers again'], lasted(e)],
  '+left': (e) => ['changes', 'plain', [who(e), ' has left the fleet'], []],
  '+unstable': (e) => ['failures', 'warn', [who(e), ' is unstable'], [`it keeps failing, and can return in ${span(e.left_s * 1000)}`]],
  '-unstable': (e) => ['failures', e.state === 'ok' ? 'good' : 'plain', [who(e), ' is no longer unstable'], [`its state is ${e.state}`]],
  '-left': (e) => ['changes', 'good', [who(e), ' has joined again'], lasted(e)],
  '+service': (e) => ['failures', {passing: 'good', drained: 'plain'}[e.state] || (isUnchecked(e) ? 'plain' : 'bad'),
    [instanceOf(e), ' on ', who(e), ` is ${e.state === 'drained' && e.error === 'in maintenance' ? e.error : e.state}`], e.state === 'failing' ? [e.error] : []],
  '-service': (e) => ['changes', 'plain', [instanceOf(e), ' on ', who(e), ' was removed'], []],
  '+tags': (e) => ['changes', 'plain', [who(e), ' has new tags'],
    [Object.entries(e).filter(([key]) => key.startsWith('tag.')).map(([key, value]) => `${key.slice(4)}=${value}`).join(', ') || 'none']],
  '+switch-master': (e) => ['failures', 'new', [link(e.new, e.name || clientAddress(e.new_address)), ' is the new master'],
    ['took ', many(+e.slots, 'slot'), ' from ', link(e.old, clientAddress(e.old_address)), `, epoch ${e.epoch}`]],
  '+state': (e) => e.new === 'ok'
    ? ['failures', e.isStartup ? 'plain' : 'good', [e.isStartup ? 'Connected to the cluster' : 'The cluster is up'], [`${count(e.slots_ok)} slots are served`]]
    : ['failures', 'bad', ['The cluster is down'], [`${count(e.slots_fail)} slots belong to failed masters, ${count(e.slots_pfail)} to suspected ones`]],
  '+node': (e) => ['changes', 'plain', [who(e), e.isStartup ? ' was discovered' : ' joined'], [`as ${roleWord(e.role)}`, ...e.master ? [' of ', link(e.master)] : []]],
  '-node': (e) => ['changes', 'plain', [who(e), ' was removed'], [`a ${roleWord(e.role)}${ofSlots(e.slots)}`]],
  '+role': (e) => ['changes', 'plain',
    [who(e), e.new === 'replica' ? ' is now a replica' : ' is now a master'],
    [...e.new_master ? ['of ', link(e.new_master), '; '] : [], `it was a ${e.old}`, ...e.old_master ? [' of ', link(e.old_master)] : []]],
  '+slots': (e) => ['changes', 'plain', [`${many(+e.n, 'slot')} changed owner`],
    e.slots ? [`${e.slots.replace(/,/g, ', ')}: from `, link(e.old, e.old_name), ' to ', link(e.new, e.new_name)] : []],
  '+epoch': (e) => ['links', 'plain', [who(e), ` has epoch ${e.new}`], [`it was ${e.old}`]],
  '+vote': (e) => ['links', 'plain', [`This node voted in epoch ${e.new}`], []],
  '+address': (e) => ['changes', 'plain', [who(e), ' moved'], [`from ${clientAddress(e.old)} to ${clientAddress(e.new)}`]],
  '+name': (e) => ['changes', 'plain', [who(e), ' was renamed'], [`it was ${e.old || e.old_hostname || 'unnamed'}`]],
  '+link': (e) => ['links', 'plain', [e.direction === 'to' ? 'Connected to ' : 'Connected from ', who(e)], []],
  '-link': (e) => ['links', 'plain', [e.direction === 'to' ? 'The connection to ' : 'The connection from ', who(e), ' closed'], lasted(e)],
  '+lost': (e) => ['failures', 'warn', ['Some events are missing here'],
    [e.n ? `${many(+e.n, 'event')} could not be delivered in time` : 'this node was restarted']],
  '+split': (e) => ['failures', 'bad', [who(e), ' and ', other(e), ' both claim slot ' + e.slot], [`with the same epoch, ${e.epoch}: keys can be written in two places`]],
  '+equal-epochs': (e) => ['failures', 'warn', [who(e), ' and ', other(e), ' have the same epoch'], [`${e.epoch}; the collision is unresolved`]],
  '+sub-replica': (e) => ['failures', 'warn', [who(e), ' replicates a replica'], [link(e.master), ' is not a master']],
  '+foreign': (e) => ['failures', 'warn', [`An unknown node at ${e.ip} keeps sending`], []],
  '+twin': (e) => ['failures', 'warn', [who(e), ' has a duplicate address or ID'], [`${e.why}: ${clientAddress(e.other_address || '')}`]],
  '+one-way': (e) => ['failures', 'warn', [who(e), e.direction === 'to' ? ' is unreachable from here' : ' cannot reach this node'], ['the other direction works']],
  '+tls-refused': (e) => ['failures', 'warn', ['TLS with ', who(e), ' fails'], [e.reason]],
  '+problem': (e) => ['failures', e.severity === 'advice' ? 'warn' : 'bad', [`This node has the problem ${e.code}`], []],
  '+disk': (e) => ['failures', 'bad', ['This node cannot save its state'], [e.error]],
  '+certificate-ends': (e) => ['failures', 'warn', [`This node's certificate expires in ${span(e.ends_in_s * 1000)}`], []],
  '+certificate-expired': () => ['failures', 'bad', ["This node's certificate has expired"], []],
  '+monitor-lost': (e) => ['failures', 'bad', ['No server answers'], e.reason ? [e.reason] : []],
  '-monitor-lost': (e) => ['failures', 'good', ['The servers answer again'], e.lasted_ms ? [`after ${span(+e.lasted_ms)}`] : []],
  '+monitor-foreign': (e) => ['failures', 'warn', [`${e.address} belongs to another cluster`], ['its view is ignored']],
  '+monitor-recreated': (e) => ['failures', 'warn', ['The cluster was recreated'], [`it now has ${many(+e.new_nodes, 'node')}, with new IDs`]],
  '+join-refused': (e) => ['failures', 'warn', [`Did not join ${e.address}`], ['it belongs to a different cluster']],
  '+guard-dead': (e) => e.evidence === 'silence'
    ? ['failures', 'bad', [who(e), ' is unreachable'], ['its process may still run']]
    : ['failures', 'bad', [who(e), ' crashed'], ['this guard saw its process exit']],
  '+guard-revoked': (e) => ['failures', 'bad', [who(e), ' lost its lease'], ['its host has closed it to clients']],
  '+guard-leased': (e) => ['changes', 'good', [who(e), ' is protected by a lease'], []],
  '-guard-leased': (e) => ['changes', 'warn', [who(e), ' is no longer protected by a lease'], [e.reason || '']],
  '+agent-exit': (e) => ['failures', 'bad', [`The server on port ${e.port} exited`], []],
  '+agent-fenced': (e) => ['failures', 'bad', [`Port ${e.port} is closed to clients`], ['the lease has expired']],
  '-agent-fenced': (e) => ['failures', 'good', [`Port ${e.port} is open to clients again`], []],
  '+agent-rules-lost': (e) => ['failures', 'warn', [`The nftables table ${e.table} was changed or removed`], []],
  '-agent-rules-lost': (e) => ['failures', 'good', [`The nftables table ${e.table} is restored`], []],
  '+guard-empty': (e) => ['failures', 'bad', [who(e), ' restarted, and may lack data'], ['a replica may have more']],
  '+guard-told': (e) => ['failures', 'new', [e.how === 'observe' ? 'Would promote ' : 'Promoting ', replica(e)],
    ['to replace ', who(e), `; ${many(+e.guards, 'guard')} agreed`, toldHow[e.how] ? `; ${toldHow[e.how]}` : '']],
  '+guard-replaced': (e) => ['failures', 'new', [replica(e), ' has replaced ', who(e)], []],
  '+guard-lost': (e) => ['failures', 'warn', [replica(e), ' did not win its election'], ['the failover of ', who(e), ' is left to the servers']],
  '+guard-held': (e) => ['failures', 'warn', [e.outcome === 'wait' ? 'The guards wait for ' : 'The guards do not fail over ', who(e)],
    [heldFor[e.reason] || e.reason]],
  '+guard-back': (e) => ['failures', 'good', [who(e), ' came back before a failover'], lasted(e)],
  '+guard-pause': (e) => ['changes', 'warn', [`Guards are paused for ${span(e.left_s * 1000)}`], [e.reason]],
  '+guard-switchover': (e) => e.result === 'ok'
    ? ['changes', 'good', ['Switched over from ', who(e), ' to ', replica(e)], [`at an operator's request, in ${span(+e.after_ms)}`]]
    : ['changes', 'warn', ['The switchover of ', who(e), ' failed'], [e.result]],
  '-guard-pause': () => ['changes', 'good', ['Guards have resumed'], []],
};

const replica = (e) => link(e.replica, clientAddress(e.replica_address || ''));

const toldHow = {fail: 'FAIL was sent to the masters', observe: 'this guard only observes'};

/* Why guards do not fail over a master; other reasons are shown by name. */
const heldFor = {
  unsure: 'the evidence of a crash is incomplete', alive: 'a guard still reaches it',
  paused: 'an operator paused them', blocked: 'its shard had a failover a moment ago', 'too-many': 'guard-max-failovers is reached',
  'left-to-servers': 'the servers have marked it FAIL and hold their own election', 'no-replica': 'it has no replica',
  'no-rights': 'the replica denies their commands', 'no-voters': 'a majority of the masters is unreachable', 'no-guards': 'the guards have no quorum',
  stalled: 'this guard was stalled and is checking again', busy: 'it accepts connections but does not respond',
  silent: 'it is unreachable, which is no proof of a crash', 'replica-silent': 'its replica does not answer',
  'replica-empty': 'its replica has no data', 'replica-syncing': 'its replica is still synchronising',
  'replica-nofailover': 'its replica must not fail over', 'replica-link-down': 'its replica lost its link before the crash',
  'replica-stale': 'its replica lacks writes', 'replica-behind': 'its replica lags too far behind',
  'replica-late': 'a replica that may have more data is busy', 'replica-min-replicas': 'its replica would refuse writes (min-replicas-to-write)',
  'replica-diverged': 'its replica has diverged and lacks data', 'replica-differs': 'its replica is not identical',
};

/* Also for events that are newer than this page. */
function sentence(e) {
  const words = sentences[e.event];
  if (words)
    return words(e);
  const begun = '+' + e.event.slice(1);
  if (e.event[0] === '-' && sentences[begun]) {
    const [about, , title] = sentences[begun](e);
    return [about, 'good', ['Resolved: ', ...title], e.lasted_ms ? [`it lasted ${span(+e.lasted_ms)}`] : []];
  }
  const known = ['event', 'at_ms', 'order', 'seq', 'isStartup', 'node', 'name', 'address', 'role'];
  const rest = Object.entries(e).filter(([key]) => !known.includes(key)).map(([key, value]) => `${key} ${value}`);
  return ['failures', 'plain', [e.event, ...e.node ? [' ', who(e)] : []], [rest.join(', ')]];
}

/* Each with how long it has said so, if that can be told; the others are only counted. */
function accusersOf({accusers, reports = 0}) {
  const more = reports - accusers.length;
  const named = accusers.flatMap(({node, since_ms: sinceMs}, i) =>
    [i ? ', ' : '', link(node), sinceMs >= 1000 ? ` for ${span(sinceMs)}` : '']);
  return [...named, more <= 0 ? '' : accusers.length ? ` and ${count(more)} more` : many(more, roleWord('master'))];
}

const SILENT_MS = 1000; // a second without an answer is worth telling

/* Why a node is in its state. */
function explain(node, view) {
  if (node.flags.includes('myself'))
    return ['This node serves the dashboard.'];
  if (node.status === 'left')
    return ['It has left the fleet.'];
  if (node.restarting)
    return ['It is in a planned restart. Its instances keep their states.'];
  if (node.status === 'unstable')
    return [`It keeps failing, so its instances are only a reserve. It can return in ${span(node.hold_left_s * 1000)}.`];
  if (node.status === 'suspected' && !node.flags.includes('fail?'))
    return ['This node cannot confirm that it is alive.'];
  const forHow = (ms) => ms ? ` for ${span(ms)}` : '';
  const voter = hasShards(view) ? 'master' : 'member';
  const stale = isStale() ? ['The view is stale. '] : [];
  const crash = hasCrashed(node) ? [`Its process exited ${ago(node.crashed_since_ms)}, as seen by this guard. `]
    : isFenced(node) ? [`Its lease was revoked ${ago(node.fenced_since_ms)}, and its host has closed it to clients. `] : [];
  const reports = node.accusers ? ['Reported by ', ...accusersOf(node), '. '] : [];
  const pending = `The servers flag it after the node timeout of ${span(view.node_timeout_ms)}.`;
  if (node.flags.includes('fail'))
    return [...stale, ...crash, `Marked FAIL${forHow(node.fail_since_ms)}: at least ${many(view.quorum, voter)} agreed. `, ...reports];
  if (node.flags.includes('fail?')) {
    const self = [...view.nodes.values()].find(({flags}) => flags.includes('myself'));
    const missing = Math.max(0, view.quorum - (node.reports || 0) - (self?.slots > 0 || !hasShards(view) ? 1 : 0));
    return [...stale, ...crash, `Suspected (PFAIL)${forHow(node.pfail_since_ms)}. `, ...reports,
      view.monitor ? `FAIL needs reports from ${many(view.quorum, 'master')}.`
        : missing > 0 ? `FAIL needs reports from ${many(missing, `more ${voter}`)}.` : 'The quorum is reached, so FAIL follows.'];
  }
  if (crash.length || node.disconnected)
    return [...stale, ...crash.length ? crash : ['The other servers have no link to it. '], pending];
  if (stale.length)
    return [...stale, 'The state of this node is unknown.'];
  if (node.health === 'refusing' || isUnreplicated(node))
    return [];
  if (reports.length)
    return ['It is reachable. ', ...reports];
  const silentMs = node.link?.unanswered_ms;
  return [silentMs >= SILENT_MS ? `Not suspected yet: it has not answered for ${span(silentMs)}, and is suspected after ${span(view.node_timeout_ms)}.`
    : node.health === 'unreachable' ? 'Not suspected yet.' : 'There are no failure reports.'];
}
