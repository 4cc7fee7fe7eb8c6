'use strict';
/* Fetches the page's data from the node that served the page. In a fleet, the script polls for one
 * page of results (fleet.js). In other clusters, each streamed event triggers a request for the view.
 * The pause between two such requests grows with the duration of the last request. */

const SOON_MS = 30;
const PACE = 4, GAP_MS = 150, GAP_MAX_MS = 600; // between two views: four times what the last one took, within these
const BAD_REQUEST = 400;
const DETAIL_MS = 2000, RETRY_MS = 2000, TIMEOUT_MS = 10000;
const OLD_MS = 3000, AGE_CHECK_MS = 500; // from this age on, the page says how old its view is

/* A view can go stale without an event. Large ones are fetched less often. */
const quietMs = () => Math.min(30000, Math.max(2000, 6 * page.present.nodes.size));

const source = {newest: 0, stream: null, asking: false, timer: 0, gapMs: GAP_MS, askedAt: 0, lostAt: 0,
  freshAt: 0, isOld: false, refusal: '', access: null};

async function ask(path) {
  const answer = await fetch(path, {cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS)});
  if (!answer.ok)
    throw new Error((await answer.text()).trim(), {cause: answer.status});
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
  if (wantsPage()) {
    const paged = await askPage();
    if (paged)
      return paged;
  }
  const view = readView(await ask('api/cluster?links=no')), shown = page.present?.nodes.get(page.state.node);
  if (shown?.link && view.nodes.has(shown.id))
    view.nodes.get(shown.id).link = shown.link;
  source.freshAt = source.askedAt;
  return view;
}

async function askCluster() {
  source.timer = 0;
  if (source.asking || document.hidden)
    return;
  source.asking = true;
  const begun = source.askedAt = performance.now(), lostAt = source.lostAt;
  try {
    const isFirst = !page.present, wasPaged = !isFirst && isPaged(page.present);
    page.present = await askView();
    source.gapMs = Math.min(GAP_MAX_MS, Math.max(GAP_MS, PACE * (performance.now() - begun)));
    if (source.lostAt === lostAt) // a reply does not disprove a loss that followed its request
      found();
    askMoment();
    if (isPaged(page.present)) {
      stopListening();
      if (!hasMoved()) // otherwise the drawing would only delay the view that the user waits for
        draw();
      askSoon(pageDueAfterMs());
      return;
    }
    if (isFirst || wasPaged) { // the picture before its history, of which there may be thousands of events
      drawAll();
      afterDrawing(listen);
      askDetail();
    } else {
      listen();
      drawSoon();
    }
    askSoon(page.present.events < source.newest || wantsPage() ? dueAfterMs() : quietMs());
  } catch (error) {
    if (error.cause === BAD_REQUEST)
      refused(error);
    else
      lost(error);
    askSoon(hasMoved() ? 0 : RETRY_MS);
  } finally {
    source.asking = false;
  }
}

/* The panel's node, with its links as they are now. */
async function askDetail() {
  const {node, at} = page.state;
  if (node && at === null && !document.hidden && !source.lostAt && !page.isFilm && page.present?.nodes.has(node) && !isPaged(page.present))
    try {
      const view = readView(await ask(`api/cluster?node=${encodeURIComponent(node)}`));
      if (isPaged(page.present))
        return;
      for (const [id, fresh] of view.nodes)
        page.present.nodes.set(id, fresh);
      page.present.taken_ms = view.taken_ms;
      draw();
    } catch (error) {
      lost(error);
    }
}

function listen() {
  if (source.stream || document.hidden || isPaged(page.present))
    return;
  source.stream = new EventSource(`api/events?since=${source.newest}`);
  source.stream.onmessage = ({data, lastEventId}) => {
    source.newest = +lastEventId;
    remember({...JSON.parse(data), seq: source.newest});
    if (source.newest > page.present.events)
      askSoon();
    drawSoon();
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
  const dataMs = Date.now() - (performance.now() - source.freshAt);
  tell(`No connection to this node since ${clock(dataMs)}: the data shown is from then. Retrying.`, error);
  draw();
}

function found() {
  source.lostAt = 0;
  source.refusal = '';
  tellAge();
}

function refused(error) {
  source.lostAt = 0;
  byId('filter').hidden = false; // the filter is the cause, also before any view has arrived
  source.refusal = `The node refuses the request: ${error.message}.`;
  tellAge();
}

/* Events keep the view of a whole cluster current, so that view is old only while a request waits. */
function tellAge() {
  if (source.lostAt || document.hidden)
    return;
  const now = performance.now(), ageMs = now - source.freshAt;
  source.isOld = Boolean(page.present) && (isPaged(page.present) ? ageMs > OLD_MS : source.asking && now - source.askedAt > OLD_MS);
  document.body.classList.toggle('stale', source.isOld || Boolean(page.present && isStale()));
  tell(source.refusal || (source.isOld ? `This view is ${span(ageMs)} old. Waiting for the node.` : ''));
}

function stopListening() {
  source.stream?.close();
  source.stream = null;
}

/* A browser has six connections for a node, whatever the number of its tabs. */
function rest() {
  if (document.hidden)
    stopListening();
  else
    askSoon(0);
}

function startSource() {
  document.addEventListener('visibilitychange', rest);
  setInterval(askDetail, DETAIL_MS);
  setInterval(tellAge, AGE_CHECK_MS);
  askCluster();
}
