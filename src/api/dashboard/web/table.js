'use strict';
/* What the tables of members and of instances share: headings that sort, pagers, badges and tags. */
/* global addressWith, count, el, page, show, tagsOf */
/* exported badge, drawPager, headings, labelElements, serviceAddress, tagElements, PAGE_ROWS */

const PAGE_ROWS = 25; // as the node pages

const badge = (tone, text) => el('span', {class: `badge ${tone}`}, el('i', {class: 'mark', 'aria-hidden': 'true'}), text);
const chip = (text) => el('code', {class: 'tag', title: text}, text);
const tagElements = (node) => [...tagsOf(node)].map((pair) => chip(pair.join('=')));

/* The address of a service's view, or with '' of the overview. */
const serviceAddress = (service, changes) =>
  addressWith({service, tag: '', reason: '', q: '', sort: 'state', from: 0, at: null, node: null, ...changes});

/* An instance's tags, which lead to the answer for that tag, and its metadata. */
const labelElements = ({service, service_tags: tags = [], meta = []}) => [
  ...tags.map((tag) => el('a', {class: 'tag', title: tag, href: serviceAddress(service, {tag})}, tag)),
  ...(Array.isArray(meta) ? meta : Object.entries(meta).map((pair) => pair.join('='))).map(chip)];

/* columns: [heading, the name that it sorts by, if any] */
function headings(columns) {
  const isDescending = page.state.sort.startsWith('-'), sorted = page.state.sort.replace('-', '');
  return columns.map(([heading, name]) =>
    el('th', {scope: 'col', 'aria-sort': name === sorted && (isDescending ? 'descending' : 'ascending')},
      name ? el('a', {href: addressWith({sort: name === sorted && !isDescending ? `-${name}` : name, from: 0})}, heading) : heading));
}

/* `key` names the first row in the page's address. */
function drawPager(pager, {from, all}, key, size) {
  const step = (text, to) => el('a', {href: to >= 0 && to < all && addressWith({[key]: to})}, text);
  pager.hidden = all <= size;
  show(pager, step('Previous', from - size),
    el('span', {}, `${count(from + 1)} to ${count(Math.min(all, from + size))}`), step('Next', from + size));
}
