'use strict';
/* Where the page has what it shows: the node that served it. Its events come as they happen;
 * each makes the view be asked for anew, but not more often than it costs little. */

const SOON_MS = 30;
const PACE = 4, GAP_MS = 150, GAP_MAX_MS = 600; // between two views: four times what the last one took, within these
const DETAIL_MS = 2000, RETRY_MS = 2000, TIMEOUT_MS = 10000;

/* A view can go stale without an event. Large ones are fetched less often. */
const quietMs = () => Math.min(30000, Math.max(2000, 6 * page.present.nodes.size));

const source = {newest: 0, stream: null, asking: false, timer: 0, gapMs: GAP_MS, askedAt: 0, lostAt: 0};

async function ask(path) {
  const answer = await fetch(path, {cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS)});
  if (!answer.ok)
    throw new Error(`${answer.status}: ${(await answer.text()).trim()}`);
  return answer.json();
}

/* After a pause at once: the pace counts from the last time. */
const dueAfterMs = () => Math.max(SOON_MS, source.askedAt + source.gapMs - performance.now());

function askSoon(afterMs = dueAfterMs()) {
  if (source.timer && afterMs >= source.dueMs - performance.now())
    return;
  clearTimeout(source.timer);
  source.dueMs = performance.now() + afterMs;
  source.timer = setTimeout(askCluster, afterMs);
}

/* A view has no links, which would be most of it. The panel's node has them from askDetail(). */
async function askView() {
  const view = readView(await ask('api/cluster?links=no')), shown = page.present?.nodes.get(page.state.node);
  if (shown?.link && view.nodes.has(shown.id))
    view.nodes.get(shown.id).link = shown.link;
  return view;
}

async function askCluster() {
  source.timer = 0;
  if (source.asking || document.hidden)
    return;
  source.asking = true;
  const begun = source.askedAt = performance.now();
  try {
    const isFirst = !page.present;
    page.present = await askView();
    source.gapMs = Math.min(GAP_MAX_MS, Math.max(GAP_MS, PACE * (performance.now() - begun)));
    found();
    if (isFirst) { // the picture before its history, of which there may be thousands of events
      drawAll();
      afterDrawing(listen);
      askDetail();
    } else {
      listen();
      draw();
    }
    askSoon(page.present.events < source.newest ? dueAfterMs() : quietMs());
  } catch (error) {
    lost(error);
    askSoon(RETRY_MS);
  } finally {
    source.asking = false;
  }
}

/* The panel's node, with its links as they are now. */
async function askDetail() {
  const {node, at} = page.state;
  if (node && at === null && !document.hidden && !source.lostAt && !page.isFilm && page.present?.nodes.has(node))
    try {
      const view = readView(await ask(`api/cluster?node=${encodeURIComponent(node)}`));
      for (const [id, fresh] of view.nodes)
        page.present.nodes.set(id, fresh);
      page.present.taken_ms = view.taken_ms;
      draw();
    } catch (error) {
      lost(error);
    }
}

function listen() {
  if (source.stream || document.hidden)
    return;
  source.stream = new EventSource(`api/events?since=${source.newest}`);
  source.stream.onmessage = ({data, lastEventId}) => {
    source.newest = +lastEventId;
    remember({...JSON.parse(data), seq: source.newest});
    if (source.newest > page.present.events)
      askSoon();
    draw();
  };
  source.stream.onopen = () => askSoon();
  source.stream.onerror = () => {
    if (source.stream.readyState === EventSource.CLOSED)
      source.stream = null; // it was refused; fetching the view comes back here
    else
      lost();
    askSoon(RETRY_MS);
  };
}

function lost(error) {
  source.lostAt ||= Date.now();
  tell(`No connection to this node since ${clock(source.lostAt)}: the data shown is from then. Retrying.`, error);
  draw();
}

function found() {
  source.lostAt = 0;
  tell('');
}

/* A browser has six connections for a node, whatever the number of its tabs. */
function rest() {
  if (document.hidden) {
    source.stream?.close();
    source.stream = null;
  } else {
    askSoon(0);
  }
}

function startSource() {
  document.addEventListener('visibilitychange', rest);
  setInterval(askDetail, DETAIL_MS);
  askCluster();
}
