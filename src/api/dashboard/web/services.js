'use strict';
/* The services of the cluster, each with its count of passing instances. */
/* global byId, count, drawPager, el, isFleet, isPaged, many, page, serviceAddress, show, svg */
/* exported drawServices, meter, INSTANCE_TONES */

const PAGE_CARDS = 15; // as the node pages
const METER_WIDTH = 1000, METER_PART_MIN = 20; // one broken instance among thousands stays visible
const INSTANCE_TONES = {passing: 'good', drained: 'warn', failing: 'bad', down: 'bad'};

/* A bar of [tone, count]. The page's policy forbids a style attribute, which show() would copy, so
 * the widths are coordinates. */
function meter(parts) {
  const all = parts.reduce((sum, [, n]) => sum + n, 0);
  let end = 0;
  const bars = parts.filter(([, n]) => n > 0).map(([tone, n]) => {
    const x = end, width = Math.max(METER_PART_MIN, Math.round(METER_WIDTH * n / all));
    end += width;
    return svg('rect', {class: tone, x, width, height: 1});
  });
  return svg('svg', {class: 'meter', viewBox: `0 0 ${end} 1`, preserveAspectRatio: 'none', 'aria-hidden': 'true'}, bars);
}

const rankOf = ({passing, failing, down}) => passing === 0 ? 0 : failing + down > 0 ? 1 : 2;

/* The page of services that a node would send, for a view of the whole cluster. */
function servicesOf(view) {
  const services = new Map();
  for (const node of view.nodes.values())
    for (const {service, state} of node.services || []) {
      if (!services.has(service))
        services.set(service, {name: service, passing: 0, failing: 0, drained: 0, down: 0});
      services.get(service)[state]++;
    }
  const rows = [...services.values()].sort((a, b) => rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1));
  const from = page.state.services_from < rows.length ? page.state.services_from : 0;
  return {from, all: rows.length, rows: rows.slice(from, from + PAGE_CARDS)};
}

function serviceCard(service, filter) {
  const {name, passing, failing, drained, down, matches, maintenance = 0} = service;
  const others = Object.entries({failing, down, drained: drained - maintenance, 'in maintenance': maintenance})
    .filter(([, n]) => n > 0).map(([words, n]) => `${count(n)} ${words}`);
  return el('li', {}, el('a', {class: `service ${['bad', 'warn', 'good'][rankOf(service)]}`, href: !page.isFilm && serviceAddress(name, {q: filter})},
    el('b', {}, el('i', {class: 'mark', 'aria-hidden': 'true'}), name),
    meter(Object.entries(INSTANCE_TONES).map(([state, tone]) => [tone, service[state]])),
    el('p', {}, el('strong', {}, count(passing)), ` of ${count(passing + failing + drained + down)} passing`),
    el('p', {}, filter ? `${count(matches)} ${matches === 1 ? 'matches' : 'match'} the filter` : others.join(', '))));
}

/* The history does not record services, so a view of the past has none. */
function drawServices(view) {
  const services = isPaged(view) ? view.services : servicesOf(view), all = view.totals?.services ?? services.all;
  const filter = view.asked?.q || '';
  byId('services').hidden = Boolean(view.past) || !services || (all === 0 && !isFleet(view));
  if (byId('services').hidden)
    return;
  byId('no-services').hidden = all > 0 || view.has_list === false;
  byId('service-count').textContent = all === 0 ? '' : filter ? `${count(services.all)} of ${many(all, 'service')}` : many(all, 'service');
  drawPager(byId('service-pager'), services, 'services_from', PAGE_CARDS);
  show(byId('service-list'), ...services.rows.map((service) => serviceCard(service, filter)));
}
