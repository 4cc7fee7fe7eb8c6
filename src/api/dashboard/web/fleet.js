'use strict';
/* The paged view of a fleet. The node filters, sorts and pages, and this page asks for the result
 * about once a second, and at once when its address changes. */
/* global ask, askSoon, isFleet, isPaged, page, past, readView, remember, source, tellAge */
/* exported askPage, followAddress, hasMoved, pageDueAfterMs, wantsPage */

// The view of a large fleet costs its node more. Its age must still stay below two seconds.
const POLL_MIN_MS = 700, POLL_MAX_MS = 1250, POLL_MS_PER_MEMBER = 0.04;
const EAGER_TRIES = 20; // requests without a pause while the node searches

const fleet = {asked: '', choice: '', first: null, takenMs: 0};

function pageQuery() {
  const {node, at, group, service, tag, reason, q, sort, from, services_from} = page.state;
  const query = at === null ? {node, service, tag, reason, q, sort, from, services_from} : {node};
  return Object.fromEntries(Object.entries({...query, grid: group}).filter(([, value]) => value));
}

const hasMoved = () => wantsPage() && fleet.asked !== JSON.stringify(pageQuery());
const pollMs = () => Math.min(POLL_MAX_MS, POLL_MIN_MS + POLL_MS_PER_MEMBER * page.present.totals.ok);
const pageDueAfterMs = () => hasMoved() ? 0 : source.askedAt + pollMs() - performance.now();

/* The first reply tells which kind of cluster this is. A link with group= shows a fleet as a grid. */
function wantsPage() {
  const {present, state} = page;
  return !present || isPaged(present) || (isFleet(present) && !state.group) ||
    (Boolean(state.service) && state.at === null && !present.monitor);
}

/* True if the new address needs another view, which is then drawn when it arrives. */
function followAddress() {
  if (page.isFilm || !hasMoved() || !page.present)
    return false;
  askSoon(0);
  return !source.lostAt;
}

function readPage(json, asked) {
  const view = {...readView({...json, nodes: []}), asked};
  const rows = json.members?.rows || json.instances.rows.map(({member}) => member);
  for (const member of [...json.mentioned, ...rows, ...json.chosen ? [json.chosen] : []]) {
    const node = {flags: [], hostname: '', slots: 0, ...view.nodes.get(member.id), ...member};
    node.state = {failed: 'failed', suspected: 'suspected', unstable: 'suspected'}[node.status] || 'well';
    view.nodes.set(node.id, node);
  }
  return view;
}

/* Older events of a newly chosen member or service go between the known events. */
function rememberAll(reply) {
  const {events, skipped, first, view} = reply, fresh = events.map(([seq, event]) => ({...event, seq}));
  const recalled = fresh.filter(({seq}) => seq <= source.newest);
  if (recalled.length > 0) {
    const all = new Map([...recalled, ...past.events].map((event) => [event.seq, event]));
    past.events = [...all.values()].sort((a, b) => a.seq - b.seq);
    past.events.forEach((event, i) => Object.assign(event, {order: past.told + i}));
    past.told += all.size;
  }
  if (fleet.first !== null && fleet.first !== first)
    remember({event: '+lost', at_ms: view.taken_ms - view.self.uptime_ms, seq: first});
  if (skipped > 0 && past.gaps.at(-1)?.[0] > 0 && past.gaps.at(-1)[1] === fleet.takenMs)
    past.gaps.at(-1)[1] = view.taken_ms;
  else if (skipped > 0)
    past.gaps.push([fleet.takenMs, view.taken_ms]);
  fresh.filter(({seq}) => seq > source.newest).forEach(remember);
  Object.assign(fleet, {first, takenMs: view.taken_ms});
  source.newest = view.events;
}

/* Null if the page shows the whole cluster. */
async function askPage() {
  for (let tries = 1; ; tries++) {
    const query = pageQuery(), choice = query.node || query.service || '', askedAt = performance.now();
    const recall = choice && choice !== fleet.choice ? {recall: 'yes'} : {};
    fleet.asked = JSON.stringify(query);
    const reply = await ask(`api/view?${new URLSearchParams({...query, ...recall, since: source.newest})}`);
    source.access = reply.access;
    if (reply.view) {
      page.present = readPage(reply.view, query);
      rememberAll(reply);
      fleet.choice = choice;
      source.freshAt = askedAt - reply.age_ms;
      return page.present;
    }
    if (!reply.searching)
      return null;
    tellAge();
    if (tries > EAGER_TRIES)
      await new Promise((resume) => setTimeout(resume, POLL_MAX_MS));
  }
}
