'use strict';
/* The member table of a cluster without slots. All members are searched and sorted, and one page
 * of rows is drawn. */
/* global addressWith, byId, clientAddress, count, el, go, instancesOf, isStale, link, many, nameOf, page, show, tagsOf */
/* exported drawMembers, listenToMembers, memberState, tagElements */

const PAGE_ROWS = 100;
const MEMBER_RANKS = {fail: 0, pfail: 1, unknown: 3, ok: 3, left: 4}; // 2: ok, with an instance that does not pass

/* The same words as `hearsayctl members`. */
const memberState = (node) => node.health === 'left' ? 'left'
  : {failed: 'fail', suspected: 'pfail'}[node.state] || (isStale() ? 'unknown' : 'ok');

const tagTexts = (node) => [...tagsOf(node)].map((pair) => pair.join('='));
const tagElements = (node) => tagTexts(node).map((text) => el('code', {class: 'tag'}, text));
const serviceText = (node) => (node.services || []).map(({service, port, state, error}) => `${service}:${port} ${state} ${error}`).join(' ');
const hasUnusedInstance = (node) => node.services?.some(({state}) => state !== 'passing');

/* column: [heading, the text that it sorts by] */
const MEMBER_COLUMNS = {
  name: ['Member', nameOf],
  address: ['Address', (node) => node.address],
  state: ['State', (node) => `${Math.min(MEMBER_RANKS[memberState(node)], hasUnusedInstance(node) ? 2 : Infinity)}`],
  services: ['Services', serviceText],
  tags: ['Tags', (node) => tagTexts(node).join(' ')],
};

/* Padded numbers sort web-2 before web-10, much faster than a collator does. */
const sortKey = (text) => text.toLowerCase().replace(/\d+/g, (digits) => digits.padStart(12, '0'));

function sortedMembers(nodes, column, isDescending) {
  const rows = nodes.map((node) => ({node, key: sortKey(`${MEMBER_COLUMNS[column][1](node)}\n${nameOf(node)}\n`) + node.id}));
  rows.sort((a, b) => (a.key < b.key) === isDescending ? 1 : -1);
  return rows.map(({node}) => node);
}

function memberMatches(node, words) {
  const text = [node.name, node.hostname, clientAddress(node.address), memberState(node), serviceText(node), ...tagTexts(node)].join('\n').toLowerCase();
  return words.every((word) => text.includes(word) || (word.length >= 4 && node.id.startsWith(word)));
}

function memberRow(node, view) {
  return el('tr', {class: node.id === page.state.node ? 'chosen' : null},
    el('th', {scope: 'row'}, view.nodes.has(node.id) ? link(node.id, nameOf(node)) : nameOf(node)),
    el('td', {}, clientAddress(node.address)), el('td', {class: `state ${memberState(node)}`}, memberState(node)),
    el('td', {}, instancesOf(node)), el('td', {}, tagElements(node)));
}

function memberHeadings(sorted, isDescending) {
  return Object.entries(MEMBER_COLUMNS).map(([column, [heading]]) =>
    el('th', {scope: 'col', 'aria-sort': column === sorted && (isDescending ? 'descending' : 'ascending')},
      el('a', {href: addressWith({sort: column === sorted && !isDescending ? `-${column}` : column, from: 0})}, heading)));
}

function drawPager(from, n) {
  const step = (text, to) => el('a', {href: to >= 0 && to < n && addressWith({from: to})}, text);
  byId('pager').hidden = n <= PAGE_ROWS;
  show(byId('pager'), step('Previous', from - PAGE_ROWS),
    el('span', {}, `Rows ${count(from + 1)} to ${count(Math.min(n, from + PAGE_ROWS))}`), step('Next', from + PAGE_ROWS));
}

function drawMembers(view) {
  const {service, sort, q} = page.state, words = q.toLowerCase().split(/\s+/).filter(Boolean);
  const isDescending = sort.startsWith('-'), column = Object.keys(MEMBER_COLUMNS).find((name) => sort.endsWith(name)) || 'state';
  const all = [...view.nodes.values(), ...view.past ? [] : view.left];
  const found = all.filter((node) => (!service || view.past || node.services?.some((instance) => instance.service === service)) &&
    (words.length === 0 || memberMatches(node, words)));
  const from = PAGE_ROWS * Math.floor(Math.max(0, Math.min(page.state.from, found.length - 1)) / PAGE_ROWS);
  show(byId('member-count'), ...service || q ? [`${count(found.length)} of ${many(all.length, 'member')} match. `,
    el('a', {href: addressWith({service: '', q: '', from: 0})}, 'Show all')]
    : [many(view.nodes.size, 'member'), all.length > view.nodes.size && `, and ${count(all.length - view.nodes.size)} that left`]);
  show(byId('member-head'), ...memberHeadings(column, isDescending));
  show(byId('member-rows'), ...sortedMembers(found, column, isDescending).slice(from, from + PAGE_ROWS).map((node) => memberRow(node, view)));
  drawPager(from, found.length);
  if (byId('filter').value !== q)
    byId('filter').value = q;
}

function listenToMembers() {
  byId('filter').addEventListener('input', ({target}) => go({q: target.value, from: 0}, true));
}
