'use strict';
/* The strip above the grid: events in their order, and the moment that is shown.
 *
 * A failover takes a second and the next one may be days away, so the longer nothing happens the
 * less room that takes: a pause has the width of its logarithm. */

const POINTS_MAX = 2000, STRIP = 10000, KEY_STEPS = 200; // events on it, its width in steps, and an arrow key's steps

const strip = {points: [], key: '', dragged: null};

function eventsOnStrip() {
  const events = [];
  for (let i = past.events.length - 1; i >= 0 && events.length < POINTS_MAX; i--)
    if (sentenceKind(past.events[i]) !== 'links')
      events.push(past.events[i]);
  return events.reverse();
}

/* It begins at the start of the node, unless earlier events are missing. */
function layStrip(nowMs) {
  const {self, taken_ms: takenMs} = page.present, firstMs = (eventsOnStrip()[0]?.at_ms ?? nowMs) - 1;
  const startMs = self && past.told < POINTS_MAX ? Math.min(firstMs, takenMs - self.uptime_ms) : firstMs;
  let x = 0, before = null;
  strip.points = [];
  for (const ms of [startMs, ...eventsOnStrip().map((e) => e.at_ms), nowMs]) {
    x += before === null ? 0 : Math.log2(1 + Math.max(1, ms - before) / 100);
    strip.points.push([ms, x]);
    before = ms;
  }
  for (const point of strip.points)
    point[1] *= STRIP / x;
}

/* From one of a point's two values to the other, in between as well. */
function along(value, from, to) {
  const {points} = strip;
  const i = points.findIndex((point) => point[from] >= value);
  if (i <= 0)
    return points.at(i)?.[to] ?? 0;
  const [a, b] = [points[i - 1], points[i]];
  return a[to] + (b[to] - a[to]) * (value - a[from]) / (b[from] - a[from] || 1);
}

function drawStrip(view, atMs) {
  const {events} = past, slider = byId('moment');
  const nowMs = Math.max(page.present.taken_ms, events.at(-1)?.at_ms ?? 0) + 1;
  const key = `${past.told} ${atMs === null && Math.floor(nowMs / 1000)}`;
  if (strip.key !== key) {
    strip.key = key;
    layStrip(nowMs);
    drawMarks();
    show(byId('ticks'), ...[0, 1, 2, 3, 4].map((i) => el('time', {}, clock(along(STRIP * i / 4, 1, 0)))));
  }
  slider.min = 0;
  slider.max = STRIP;
  if (atMs !== strip.dragged || atMs === null)
    slider.value = atMs === null ? STRIP : along(atMs, 0, 1);
  const text = atMs === null ? 'now' : view.moment?.future ? 'the future' : clock(atMs);
  slider.setAttribute('aria-valuetext', text);
  byId('moment-text').textContent = text;
  byId('now').hidden = atMs === null;
  byId('step-on').disabled = atMs === null;
}

const heights = {bad: 1, new: 0.8, warn: 0.6, good: 0.45, plain: 0.3};

const tones = new WeakMap(); // of events, because a sentence is slow to make

function drawMarks() {
  const drawn = new Map(); // column -> tone, the highest wins
  eventsOnStrip().forEach((e, i) => {
    const column = Math.round(strip.points[i + 1][1] / STRIP * 400), tone = tones.get(e) || tones.set(e, sentence(e)[1]).get(e);
    if (heights[tone] > (heights[drawn.get(column)] || 0))
      drawn.set(column, tone);
  });
  const marks = byId('marks');
  marks.setAttribute('viewBox', '0 0 400 1');
  show(marks, ...Object.entries(heights).map(([tone, height]) => svg('path', {class: tone,
    d: [...drawn].filter((mark) => mark[1] === tone).map(([column]) => `M${Math.min(column, 399)} 1v-${height}h1V1z`).join('')})));
}

/* To the moment of the next event, or the one before; past the last is now. */
function step(direction) {
  const at = page.state.at ?? Infinity, moments = eventsOnStrip().map((e) => e.at_ms);
  const next = direction > 0 ? moments.find((ms) => ms > at) : moments.findLast((ms) => ms < at);
  if (next !== undefined || direction > 0)
    go({at: next ?? null});
}

function listenToTime() {
  const slider = byId('moment'), slide = () => {
    strip.dragged = +slider.value >= STRIP ? null : Math.round(along(+slider.value, 1, 0));
    go({at: strip.dragged}, true);
  };
  slider.addEventListener('input', slide);
  slider.addEventListener('keydown', (event) => {
    const direction = {ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1}[event.key];
    if (!direction || event.altKey || event.metaKey)
      return;
    event.preventDefault();
    slider.stepUp(direction * KEY_STEPS);
    slide();
  });
  byId('step-back').addEventListener('click', () => step(-1));
  byId('step-on').addEventListener('click', () => step(1));
  byId('now').addEventListener('click', () => go({at: null}));
}
