'use strict';
/* The services of the cluster, each with its count of passing instances. */
/* global addressWith, byId, count, el, isFleet, page, show */
/* exported drawServices, instancesOf */

const INSTANCE_TONES = {passing: 'good', failing: 'bad', down: 'bad', drained: 'warn'};

/* An instance's ID, own address, tags and metadata, one to a line; false for a plain instance. */
const detailsOf = ({instance, address, service_tags: tags, meta}) => instance !== undefined &&
  [`ID ${instance}`, ...address ? [`address ${address}`] : [], ...tags.map((tag) => `tag ${tag}`),
    ...Object.entries(meta).map(([key, value]) => `${key}=${value}`)].join('\n');

/* A member's instances, for its row and its panel. */
const instancesOf = (node) => (node.services || []).map(({service, port, state, error, ...more}) =>
  el('span', {class: `instance ${INSTANCE_TONES[state]}`, title: detailsOf(more)}, `${service}:${port} `,
    el('em', {}, state === 'failing' ? `failing: ${error}` : state)));

/* Services without a passing instance come first, then those with some broken instances. */
function servicesOf(view) {
  const services = new Map();
  for (const node of view.nodes.values())
    for (const {service, state} of node.services || []) {
      if (!services.has(service))
        services.set(service, {name: service, all: 0, passing: 0, failing: 0, drained: 0, down: 0});
      services.get(service).all++;
      services.get(service)[state]++;
    }
  const rankOf = ({passing, failing, down}) => passing === 0 ? 0 : failing + down > 0 ? 1 : 2;
  return [...services.values()].map((service) => ({...service, rank: rankOf(service)}))
    .sort((a, b) => a.rank - b.rank || (a.name < b.name ? -1 : 1));
}

function serviceCard(service, view) {
  const {name, all, passing, rank} = service, isChosen = page.state.service === name;
  const others = ['failing', 'down', 'drained'].filter((state) => service[state] > 0).map((state) => `${count(service[state])} ${state}`);
  return el('li', {}, el('a', {class: `card ${['bad', 'warn', 'good'][rank]}`, 'aria-current': isChosen && 'true',
    href: isFleet(view) && addressWith({service: isChosen ? '' : name, from: 0})},
  el('b', {}, name), el('p', {}, el('strong', {}, count(passing)), ` of ${count(all)} passing`), el('p', {}, others.join(', '))));
}

/* The history does not record services, so a view of the past has none. */
function drawServices(view) {
  const services = servicesOf(view);
  byId('services').hidden = Boolean(view.past) || (services.length === 0 && !isFleet(view));
  byId('no-services').hidden = services.length > 0;
  show(byId('service-list'), ...services.map((service) => serviceCard(service, view)));
}
