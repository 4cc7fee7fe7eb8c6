'use strict';
/* The events that this page has read. They are a list, and no view is computed from them. */

const EVENTS_MAX = 20000; // the oldest give way

const past = {
  events: [], // oldest first
  told: 0, // in all
  wasUp: false, // whether the cluster state has changed since the node started
  heirs: new Map(), // dead master -> who took its place
  names: new Map(), // of the nodes in these events, which a paged view may lack
  bearers: new Map(), // name -> the ID that has it in these events, or null if several do
  gaps: [], // [from, to] in Unix ms: the node skipped events of these times
};

/* Dead masters and who took their places. Who is a master again, without having taken one, begins
 * anew: it was reset. */
function inherit(heirs, e) {
  if (e.event === '+switch-master') {
    heirs.delete(e.old); // to the end of the order
    heirs.set(e.old, e.new);
    heirs.delete(e.new);
  } else if (e.event === '+role' && e.new === 'master') {
    heirs.delete(e.node);
  }
}

/* When the serving process started. A film has no such process. */
const startOf = ({self, taken_ms: takenMs}) => self ? takenMs - self.uptime_ms : -Infinity;

function remember(event) {
  const {events, heirs} = past;
  // A member learns the cluster after its start. Those events are no recovery from an outage.
  event.isStartup = page.present && isFleet(page.present)
    ? event.event === '+node' && event.at_ms < startOf(page.present) + STARTUP_MS
    : !past.wasUp && !page.present?.monitor;
  past.wasUp ||= event.event === '+state' || event.event === '+lost';
  inherit(heirs, event);
  event.order = past.told++;
  events.push(event);
  rememberName(event);
  if (events.length > EVENTS_MAX * 1.1) {
    events.splice(0, events.length - EVENTS_MAX);
    past.names.clear();
    past.bearers.clear();
    events.forEach(rememberName);
    past.gaps = past.gaps.filter(([, toMs]) => toMs >= events[0].at_ms);
  }
}

function rememberName({node, name, address}) {
  if (!node)
    return;
  past.names.set(node, name || clientAddress(address || ''));
  if (name)
    past.bearers.set(name, past.bearers.has(name) && past.bearers.get(name) !== node ? null : node);
}

const hasGap = (fromMs, toMs) => past.gaps.some((gap) => gap[0] <= toMs && gap[1] >= fromMs);

/* Who had taken whose place by then. */
function heirsAt(atMs) {
  if (atMs === null)
    return past.heirs;
  const heirs = new Map();
  for (const e of past.events)
    if (e.at_ms <= atMs)
      inherit(heirs, e);
  return heirs;
}
