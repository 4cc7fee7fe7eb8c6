'use strict';
/* The page: what it is to show stands in its address, and is drawn from there. So every state of it
 * can be sent to somebody, and "back" goes back. */

const asOpened = {node: null, at: null, show: 'main', group: '', service: '', tag: '', reason: '', q: '', sort: 'state', from: 0, services_from: 0};
const page = {state: {...asOpened}, present: null, entries: STORY_STEP, isDue: false, drawnAt: 0, timer: 0, opensPanel: false, activated: null};
const DRAW_GAP_MS = 250; // between two drawings that the user did not cause
const SORTS = /^-?(state|name|address|zone|services|tags|id)$/;

/* ---- its address ---- */

function addressWith(changes) {
  const parts = [];
  for (const key in asOpened) {
    const value = key in changes ? changes[key] : page.state[key];
    if (value !== asOpened[key])
      parts.push(/^[\w.-]*$/.test(value) ? `${key}=${value}` : new URLSearchParams({[key]: value}));
  }
  return '#' + parts.join('&');
}

function readAddress() {
  const words = new URLSearchParams(location.hash.slice(1));
  if (location.hash && !location.hash.includes('='))
    return; // an anchor of the page
  const before = page.state, position = (key) => /^\d{1,9}$/.test(words.get(key)) ? +words.get(key) : 0;
  page.state = {
    node: words.get('node'),
    at: /^\d+$/.test(words.get('at')) ? Math.min(+words.get('at'), LATEST_MS) : null,
    show: shownKinds[words.get('show')] ? words.get('show') : asOpened.show,
    group: /^(zone|host|none|tag:.+)$/.test(words.get('group')) ? words.get('group') : asOpened.group,
    service: words.get('service') || '',
    q: words.get('q') || '',
    tag: words.get('tag') || '',
    reason: words.get('reason') || '',
    sort: SORTS.test(words.get('sort')) ? words.get('sort') : asOpened.sort,
    from: position('from'),
    services_from: position('services_from'),
  };
  page.entries = STORY_STEP;
  if (byId('filter').value !== page.state.q)
    byId('filter').value = page.state.q;
  if (page.state.service !== before.service)
    scrollTo(0, 0);
  if (!followAddress())
    draw();
  if (page.state.node !== before.node)
    askDetail();
  askMoment();
}

/* inPlace: "back" is not to stop at every step of a drag. */
function go(changes, inPlace = false) {
  const address = addressWith(changes);
  history[inPlace ? 'replaceState' : 'pushState'](null, '', address === '#' ? location.pathname + location.search : address);
  readAddress();
}

/* ---- drawing ---- */

function draw() {
  if (page.isDue)
    return;
  page.isDue = true;
  requestAnimationFrame(() => {
    page.isDue = false;
    if (page.present)
      drawAll();
  });
}

/* For news from the node, which may come hundreds of times a second. */
function drawSoon() {
  page.timer ||= setTimeout(() => {
    page.timer = 0;
    draw();
  }, page.drawnAt + DRAW_GAP_MS - performance.now());
}

function drawAll() {
  const {state, present} = page, atMs = state.at ?? Infinity;
  const view = state.at === null ? present : page.isFilm ? filmAt(state.at) : momentView(present, state.at);
  const main = view.instances ? 'instances' : view.moment || isPaged(view) ? 'members' : 'shards';
  const heirs = heirsAt(state.at), shards = main === 'shards' ? shardsOf(view, heirs) : [];
  const focused = document.activeElement.closest('tbody a.who')?.dataset.node;
  page.drawnAt = performance.now();
  const node = view.nodes.get(state.node), hasZones = [...view.nodes.values()].some(({zone}) => zone);
  const group = state.group || (hasZones ? 'zone' : 'none');
  document.body.classList.toggle('past', state.at !== null);
  drawVerdict(view, shards);
  drawStrip(view, state.at);
  drawLast(view, atMs);
  drawCards(view, heirs);
  drawPeers(view);
  drawServices(view);
  chooseLayout(main, view);
  if (main === 'instances')
    drawInstances(view);
  else if (main === 'members')
    drawMembers(view);
  else
    drawGrid(view, shards, heirs, group);
  drawPanel(view, shards, node);
  drawStory(node, shards, atMs, page.entries);
  offerTags(view, group);
  keepFocus(focused);
  rescueFocus(main);
  byId('group').value = group;
  byId('group').options[0].disabled = !hasZones;
  byId('show').value = state.show;
  for (const tile of byId('grid').querySelectorAll('.tile.chosen'))
    tile.classList.remove('chosen');
  const shard = node && shards.find(({id, others}) => id === node.id || others.includes(node));
  if (shard)
    tiles.get(shard.id).element.classList.add('chosen');
}

const rowLinkOf = (id) => document.querySelector(`section:not([hidden]) tbody a.who[data-node="${CSS.escape(id)}"]`);

/* Rows are reused when they reorder, so the focus must follow its member. */
function keepFocus(member) {
  if (page.opensPanel && !byId('panel').hidden) {
    page.opensPanel = false;
    byId('panel').focus({preventScroll: true});
    if (byId('panel').getBoundingClientRect().top < 0) // the panel may be far above the row
      byId('panel').scrollIntoView();
  } else if (member && document.activeElement.dataset.node !== member) {
    rowLinkOf(member)?.focus({preventScroll: true});
  }
}

const canHaveFocus = (element) => element.getClientRects().length > 0 && getComputedStyle(element).visibility === 'visible' &&
  !element.matches(':disabled, a:not([href])');

/* A link or a button may vanish by its own effect. The focus then moves to what it has led to. */
function rescueFocus(main) {
  const {activated} = page, focused = document.activeElement;
  if (!activated || (focused !== document.body && canHaveFocus(focused)))
    return;
  (canHaveFocus(activated) ? activated : byId(activated.closest('#time') ? 'moment' : main)).focus({preventScroll: true});
}

const isNarrow = () => matchMedia('(max-width: 900px)').matches;

/* In a large fleet, cards come and go all the time. Beside the table, they do not move its rows. */
function placeCards(main) {
  const next = byId(main === 'members' && !isNarrow() ? 'events' : 'shards');
  if (next.previousElementSibling !== byId('trouble'))
    next.before(byId('trouble'));
}

function chooseLayout(main, view) {
  placeCards(main);
  for (const id of ['instances', 'members', 'shards'])
    byId(id).hidden = id !== main;
  byId('find').hidden = main !== 'shards';
  byId('filter').hidden = main === 'shards' || Boolean(view.past);
  if (main === 'instances' || view.asked?.q) // the results come first
    for (const id of ['last', 'trouble', 'peers', 'advice'])
      byId(id).hidden = true;
  Object.assign(document.querySelector('.skip'), {href: `#${main}`, textContent: `Skip to the ${main}`});
}

const TAG_KEYS_MAX = 50;

/* The keys of the members' tags follow the fixed choices of "Group by". */
function offerTags(view, group) {
  const keys = new Set(group.startsWith('tag:') ? [group.slice(4)] : []);
  for (const {tags} of view.nodes.values())
    if (tags && keys.size < TAG_KEYS_MAX)
      Object.keys(tags).forEach((key) => keys.add(key));
  byId('group-tags').hidden = keys.size === 0;
  show(byId('group-tags'), ...[...keys].sort().map((key) => el('option', {value: `tag:${key}`}, key)));
}

/* A line for all to see; empty for none. */
function tell(text, error) {
  const notice = byId('notice');
  notice.hidden = !text;
  notice.textContent = text;
  notice.title = error ? `${error.message || error}` : '';
}

/* ---- input ---- */

/* And goes there, for who does not see it appear. */
function openPanel(node) {
  go({node});
  drawAll();
  byId('panel').focus();
}

/* Back to where it was opened from. */
function closePanel() {
  const tile = byId('grid').querySelector('.chosen'), row = rowLinkOf(page.state.node);
  go({node: null});
  if (!byId('panel').contains(document.activeElement))
    return;
  if (tile)
    focusTile(tile);
  else
    row?.focus();
}

function onKey(event) {
  const isTyping = event.target.closest('input:not([type=range]), select, textarea');
  if (event.key === 'Escape' && page.state.node)
    closePanel();
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey)
    return;
  if (event.key === '/') {
    event.preventDefault();
    byId(byId('find').hidden ? 'filter' : 'query').focus();
  } else if (event.key === ',' || event.key === '.') {
    step(event.key === '.' ? 1 : -1);
  }
}

function onClick(event) {
  const button = event.target.closest('button');
  page.activated = event.detail === 0 ? event.target.closest('a, button') : null; // by a key
  page.opensPanel = Boolean(event.target.closest('tbody a.who'));
  if (!button)
    return;
  if (button.classList.contains('tile')) {
    const isByKey = event.detail === 0;
    if (isByKey || isNarrow())
      openPanel(button.dataset.node);
    else
      go({node: button.dataset.node});
  } else if (button.classList.contains('close')) {
    closePanel();
  } else if (button.classList.contains('copy')) {
    copyBeside(button);
  }
}

function start() {
  listenToGrid(byId('grid'));
  listenToFind(byId('find'), byId('query'), byId('found'));
  listenToTime();
  byId('filter').addEventListener('input', ({target}) => go({q: target.value, from: 0, services_from: 0}, page.state.q !== ''));
  byId('group').addEventListener('change', (event) => go({group: event.target.value}));
  byId('show').addEventListener('change', (event) => go({show: event.target.value}));
  document.querySelector('.skip').addEventListener('click', (event) => {
    event.preventDefault(); // the anchor would replace the page's state in the address
    byId(event.target.hash.slice(1)).focus();
  });
  byId('older').addEventListener('click', () => {
    page.entries += STORY_STEP;
    draw();
  });
  document.addEventListener('keydown', onKey);
  document.addEventListener('click', onClick);
  document.addEventListener('pointerdown', () => { page.activated = null; });
  addEventListener('resize', draw);
  addEventListener('popstate', readAddress);
  addEventListener('hashchange', readAddress);
  page.isFilm = Boolean(byId('film'));
  readAddress();
  if (page.isFilm)
    playFilm(JSON.parse(byId('film').textContent));
  else
    startSource();
}

start();
