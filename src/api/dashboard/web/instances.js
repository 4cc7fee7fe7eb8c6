'use strict';
/* The view of one service: its answer, and why each instance is in that answer or not. */
/* global addressWith, badge, byId, count, drawPager, el, headings, labelElements, link, many, meter, nameOf, page,
   serviceAddress, show, source, INSTANCE_TONES, PAGE_ROWS */
/* exported drawInstances, endpointOf, instancesOf */

const INSTANCE_COLUMNS = [['Instance', 'id'], ['Answer', 'state'], ['Member', 'name'], ['Tags and metadata']];
const REASON_TONES = {ready: 'good', 'other-zone': 'plain', reserve: 'warn', kept: 'warn', maintenance: 'warn',
  'dotted-name': 'warn', 'member-drained': 'warn', 'not-checked': 'warn', damped: 'warn', 'check-warns': 'warn', 'member-unstable': 'warn'};

const toneOf = (reason) => REASON_TONES[reason] || 'bad';
const reasonWords = (reason) => reason.replace('-', ' ');
const DNS_LABEL_MAX = 63;
const fitsDns = (name) => name.split('.').every((label) => label && new TextEncoder().encode(label).length <= DNS_LABEL_MAX);
const endpointOf = ({address, port}) => `${address.includes(':') ? `[${address}]` : address}:${port}`;

/* A member's instances, for its panel. Only a paged view has reasons. */
const instancesOf = (node, view) => el('ul', {}, node.services.map((one) => el('li', {},
  one.reason && one.reason !== 'ready' ? badge(toneOf(one.reason), reasonWords(one.reason)) : badge(INSTANCE_TONES[one.state], one.state),
  el('a', {href: !page.isFilm && serviceAddress(one.service)}, `${one.service}:${one.port}`),
  el('span', {class: 'soft'}, one.instance && one.instance !== one.service ? ` ${one.instance}` : '', one.address ? ` at ${one.address}` : ''),
  one.error && el('p', {class: 'check bad'}, one.error),
  one.reason && one.state === 'passing' && one.reason !== 'ready' && el('p', {class: 'soft'}, view.reasons[one.reason].text),
  el('p', {}, labelElements(one)))));

/* The name of an instance's only check is rarely more than its ID again. */
const checkElements = ({checks, instance, member}) => checks.map(([name, error]) => el('p', {class: `check ${error ? 'bad' : 'soft'}`},
  `${name === `service:${instance}` ? 'check' : name}${error ? `: ${error}` : ['ok', 'unstable'].includes(member.status) ? ' passed' : ' last passed'}`));

/* The selection says nothing about the answer while this node gives none. */
function placeElements({reason, maintenance}, view) {
  const {listed, text} = view.reasons[reason];
  if (listed && !view.has_list)
    return [badge('bad', 'not in the answer'), el('p', {class: 'soft'}, 'This node has no member list.')];
  return [badge(toneOf(reason), reason === 'dotted-name' ? 'not in DNS' : listed ? 'in the answer' : 'not in the answer'),
    reason !== 'ready' && el('p', {class: 'soft'}, text, maintenance ? ` Reason: ${maintenance}` : '')];
}

function instanceRow(row, view) {
  const {instance, member} = row;
  return el('tr', {class: member.id === page.state.node ? 'chosen' : null},
    el('th', {scope: 'row'}, instance, el('p', {class: 'address'}, endpointOf(row)), checkElements(row)),
    el('td', {}, placeElements(row, view)),
    el('td', {}, link(member.id, nameOf(view.nodes.get(member.id))), member.zone && el('p', {class: 'soft'}, member.zone)),
    el('td', {}, labelElements(row)));
}

function drawAnswer(view, counts) {
  const {service, tag} = view.asked, name = service.toLowerCase(), {domain} = source.access;
  const sum = (pairs) => pairs.reduce((total, [, n]) => total + n, 0);
  const all = sum(counts), listed = view.has_list ? sum(counts.filter(([reason]) => view.reasons[reason].listed)) : 0;
  const tone = listed === 0 ? 'bad' : counts.some(([reason]) => !['good', 'plain'].includes(toneOf(reason))) ? 'warn' : 'good';
  const dnsName = name.includes('.') ? ' over HTTP. DNS has no name for this service'
    : tag && !fitsDns(tag) ? ' over HTTP. DNS has no name for this tag' : domain && [' for ', el('code', {}, `${tag ? `${tag}.` : ''}${name}.service.${domain}`)];
  show(byId('trail'), el('a', {href: serviceAddress('')}, 'Overview'), ' / ',
    ...tag ? [el('a', {href: serviceAddress(service)}, name), ` / tag ${tag}`] : [name]);
  show(byId('answer'), el('h2', {id: 'instances-title', class: tone}, el('i', {class: 'mark', 'aria-hidden': 'true'}), name),
    all === 0 ? view.has_list && el('p', {}, tag ? 'No instance of this service has this tag.' : 'No member announces this service.')
      : el('p', {}, el('b', {}, `${count(listed)} of ${many(all, 'instance')}`), tag ? ' with this tag' : '',
        ` ${listed === 1 || all === 1 ? 'is' : 'are'} in this node's answer`, dnsName, '.'),
    !view.has_list && el('p', {class: 'alarm'}, 'This node gives no answer until it has the member list.'),
    all > 0 && view.has_list && meter(counts.map(([reason, n]) => [toneOf(reason), n])));
  return all;
}

function drawInstances(view) {
  const {instances, asked} = view, counts = Object.entries(view.by_reason), all = drawAnswer(view, counts);
  const choice = (reason, text, n) => el('li', {class: reason && toneOf(reason)}, el('a', {href: addressWith({reason, from: 0}),
    title: view.reasons[reason]?.text, 'aria-current': reason === (asked.reason || '') && 'true'}, el('b', {}, count(n)), ` ${text}`));
  show(byId('reasons'), ...all && view.has_list ? [choice('', 'in all', all), ...counts.map(([reason, n]) => choice(reason, reasonWords(reason), n))] : []);
  show(byId('instance-count'), ...asked.q || asked.reason ? [`${count(instances.all)} of ${many(all, 'instance')} match. `,
    el('a', {href: addressWith({q: '', reason: '', from: 0})}, 'Show all')] : []);
  drawPager(byId('instance-pager'), instances, 'from', PAGE_ROWS);
  byId('instance-table').hidden = instances.all === 0;
  show(byId('instance-head'), ...headings(INSTANCE_COLUMNS));
  show(byId('instance-rows'), ...instances.rows.map((row) => instanceRow(row, view)));
}
