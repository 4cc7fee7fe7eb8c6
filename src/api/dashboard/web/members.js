'use strict';
/* The member table of a cluster without slots: the page of rows that the node has sent. */
/* global addressWith, badge, byId, clientAddress, clock, count, drawPager, el, endpointOf, headings, isStale,
   labelElements, link, many, nameOf, page, serviceAddress, show, tagElements, witnessWords, PAGE_ROWS */
/* exported drawMembers, periodWords */

const MEMBER_COLUMNS = [['Member', 'name'], ['State', 'state'], ['Address', 'address'], ['Zone', 'zone'], ['Instances', 'services'], ['Tags', 'tags']];
const MEMBER_TONES = {failed: 'bad', suspected: 'warn', unstable: 'warn', ok: 'good'};

const isSought = (text) => page.present.asked.q.toLowerCase().split(/\s+/).some((word) => word && text.toLowerCase().includes(word));

/* The member's own state explains the instances that are down. An instance that the filter has
 * found comes with the tags that match. */
function instanceElement(one) {
  const {service, port, instance, address, state, error, service_tags: tags, meta} = one;
  const tone = {failing: 'bad', drained: 'warn'}[state] || state;
  return el('span', {class: `instance ${tone}${tags ? ' found' : ''}`},
    el('a', {href: serviceAddress(service)}, `${service}:${port}`), ' ',
    instance !== service && (tags || tone !== state) && el('span', {}, instance), ' ', tags && address && `${endpointOf(one)} `,
    tone !== state && el('em', {}, state === 'failing' ? `${error} ` : `${one.in_maintenance ? 'maintenance' : state} `),
    labelElements({service, service_tags: tags?.filter(isSought), meta: meta?.filter(isSought)}));
}

function instanceElements({id, shown = [], instances = 0, unused, status}) {
  const more = instances - shown.length, hidden = unused - shown.filter(({state}) => state !== 'passing').length;
  return [...shown.map(instanceElement), more > 0 && el('a', {class: 'who soft', href: addressWith({node: id})},
    `${count(more)}\u00a0more${status === 'ok' && hidden > 0 ? `, ${count(hidden)} not passing` : ''}`)];
}

/* The node names a usual release only while the releases differ. */
function noteElements({status, drained, problems = [], release, from_ms: fromMs, until_ms: untilMs}) {
  const isOdd = release && page.present.usual_release && release !== page.present.usual_release;
  if (fromMs)
    return el('p', {class: 'soft'}, periodWords(fromMs, untilMs));
  return [...drained === undefined ? [] : [drained ? `drained: ${drained}` : 'drained'], ...status === 'ok' ? problems : [], ...isOdd ? [release] : []]
    .map((note) => el('p', {class: 'note', title: note}, note));
}

const periodWords = (fromMs, untilMs) => untilMs ? `seen from ${clock(fromMs)} until ${clock(untilMs)}` : `seen since ${clock(fromMs)}`;

function memberRow(node) {
  const status = node.status === 'ok' && isStale() ? 'unknown'
    : node.status === 'ok' && node.restarting ? 'restarting' : node.status || node.state;
  return el('tr', {class: node.id === page.state.node ? 'chosen' : null},
    el('th', {scope: 'row'}, link(node.id, nameOf(node))), el('td', {}, badge(MEMBER_TONES[status] || 'plain', status), noteElements(node)),
    el('td', {}, el('p', {class: 'address'}, clientAddress(node.address))), el('td', {class: 'soft'}, node.zone && el('p', {class: 'zone'}, node.zone)),
    el('td', {}, instanceElements(node)), el('td', {}, tagElements(node)));
}

function drawPastMembers(view) {
  show(byId('member-count'), witnessWords(view)[1]);
  byId('pager').hidden = true;
  show(byId('member-head'), ...headings(MEMBER_COLUMNS.slice(0, 4).map(([heading]) => [heading])));
  return view.moment.down.map(({id}) => view.nodes.get(id));
}

function drawPresentMembers(view) {
  const {members, totals: {ok, failed, suspected, unstable, left}, asked} = view, all = ok + failed + suspected + unstable;
  show(byId('member-count'), ...asked.q ? [`${count(members.all)} of ${many(all + left, 'member')} match. `,
    el('a', {href: addressWith({q: '', from: 0, services_from: 0})}, 'Show all')]
    : [many(all, 'member'), left > 0 && `, and ${count(left)} that left`]);
  drawPager(byId('pager'), members, 'from', PAGE_ROWS);
  show(byId('member-head'), ...headings(MEMBER_COLUMNS));
  return members.rows.map(({id}) => view.nodes.get(id));
}

function drawMembers(view) {
  const rows = view.past ? drawPastMembers(view) : drawPresentMembers(view);
  byId('member-table').hidden = rows.length === 0;
  byId('member-table').classList.toggle('no-zones', !rows.some(({zone}) => zone) && !page.state.sort.endsWith('zone'));
  show(byId('member-rows'), ...rows.map(memberRow));
}
