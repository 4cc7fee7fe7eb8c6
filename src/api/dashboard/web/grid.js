'use strict';
/* One tile for each shard. What is not well comes first and is marked by colour and by shape.
 *
 * Tiles are kept from one view to the next, and only what differs is touched: there may be
 * thousands, several times a second. */

const ROOMY_MAX = 48, DENSE_MAX = 900; // shards; more are drawn smaller
const SQUARE = 100; // and of those, so many that are well stand together
const tiles = new Map(); // shard's id -> {element, drawn}

const guardWords = 'guard (monitors the cluster, owns no slots)';

/* Only a guard of a cluster with agents knows about leases. */
const leaseWord = (master) => !master.lease ? '' : master.lease === 'leased' ? ', leased' : ', no lease';

function describe(shard, ranges) {
  const {master, others} = shard;
  const copies = others.length === 0 ? 'no replica' :
    others.map((node) => `${node.role === 'master' ? 'replaced master' : node.role} ${nameOf(node)} ${stateWord(node)}`).join(', ');
  const slots = master.slots === 0 ? 'no slots' : `slots ${textOfRanges(ranges)}`;
  return `${nameOf(master)}, ${stateWord(master)}, ${master.guard ? guardWords : `${slots}; ${copies}`}${leaseWord(master)}`;
}

function textOfRanges(ranges, max = 3) {
  const shown = ranges.slice(0, max).map(([first, last]) => first === last ? `${first}` : `${first}\u2013${last}`);
  return shown.join(', ') + (ranges.length > max ? ` and ${count(ranges.length - max)} more ranges` : '');
}

const textOfTags = (node) => [...tagsOf(node)].map(([key, value]) => `${key}=${value}`).join(', ');

const classOf = (node, isNew) => `node ${node.guard ? 'guard' : node.role} ${node.state}${isNew ? ' new' : ''}`;

/* Of a small cluster there is room to say who is who. */
function member(node, isNew, isReplaced) {
  const word = node.state !== 'well' || isUnreplicated(node) ? stateWord(node) : isNew ? 'new master' : isReplaced && 'replaced';
  return el('span', {class: 'member'}, el('i', {class: classOf(node, isNew)}), el('span', {class: 'name'}, nameOf(node)),
    word && el('em', {}, word));
}

const blankTile = el('button', {type: 'button', tabindex: -1});

function drawTile(shard, ranges, heirs, isRoomy) {
  const isNew = heirs.has(shard.id);
  const label = describe(shard, ranges);
  const drawn = `${isRoomy}${isNew}${label}${hasShards(page.present) || textOfTags(shard.master)}`;
  let tile = tiles.get(shard.id);
  if (!tile) {
    tile = {element: blankTile.cloneNode(), drawn: ''};
    tile.element.setAttribute('data-node', shard.id);
    tiles.set(shard.id, tile);
  }
  if (tile.drawn === drawn)
    return tile.element;
  tile.drawn = drawn;
  const isCalm = !isRoomy && !isNew && shard.trouble === 0 && !shard.master.guard;
  tile.element.className = shard.trouble > 1 ? 'tile trouble'
    : isCalm ? `tile calm copies-${Math.min(shard.others.length, 3)}` : 'tile';
  tile.element.setAttribute('aria-label', label);
  if (isCalm) { // most of thousands: a background is laid out faster than elements are
    if (tile.element.firstChild)
      tile.element.replaceChildren();
    return tile.element;
  }
  const nodes = [[shard.master, isNew], ...shard.others.map((node) => [node, false])];
  tile.element.replaceChildren(...isRoomy
    ? [...nodes.map(([node, fresh]) => member(node, fresh, node !== shard.master && node.role === 'master')),
      el('span', {class: 'slots'}, shard.master.guard ? 'guard' : shard.master.slots ? textOfRanges(ranges) + leaseWord(shard.master)
        : hasShards(page.present) ? 'no slots' : textOfTags(shard.master))]
    : nodes.map(([node, fresh]) => el('i', {class: classOf(node, fresh)})));
  return tile.element;
}

function groupOf(shard, by) {
  if (shard.master.guard)
    return '\uffffGuards';
  if (by.startsWith('tag:')) {
    const value = tagsOf(shard.master).get(by.slice(4));
    return value === undefined ? `\ufffeNo tag ${by.slice(4)}` : `${by.slice(4)}=${value}`;
  }
  if (shard.master.slots === 0 && shard.others.length === 0 && hasShards(page.present))
    return shard.master.state === 'well' ? '\uffffWithout slots' : '\ufffeDown, without slots';
  return by === 'host' ? hostOf(shard.master) : by === 'zone' ? shard.master.zone || 'no zone' : '';
}

/* Children as they should be, without touching those that are in place. */
function place(parent, elements) {
  const same = parent.children.length === elements.length && elements.every((e, i) => parent.children[i] === e);
  if (!same)
    parent.replaceChildren(...elements);
}

/* Shards in the order of their slots, in squares whose size does not depend on what is in them: the
 * browser draws only those that are in sight. A shard with a problem has its tile in a row above
 * the squares, and a mark in its place. */
function inSquares(group, members, tileOf) {
  const inOrder = [...members].sort(bySlots), squares = [];
  for (let i = 0; i < inOrder.length; i += SQUARE) {
    const square = group.squares[i / SQUARE] ||= el('div', {class: 'square'});
    place(square, inOrder.slice(i, i + SQUARE).map((shard) => shard.trouble <= 1 ? tileOf(shard)
      : el('i', {class: `node spot ${[2, 5].includes(shard.trouble) ? 'suspected' : 'failed'}`})));
    squares.push(square);
  }
  const troubled = members.filter(({trouble}) => trouble > 1).map(tileOf);
  group.front ||= el('div', {class: 'front'});
  place(group.front, troubled);
  return troubled.length > 0 ? [group.front, ...squares] : squares;
}

function drawGrid(view, shards, heirs, by) {
  const ranges = new Map(), groups = new Map();
  for (const range of view.slots)
    (ranges.get(range[2]) || ranges.set(range[2], []).get(range[2])).push(range);
  for (const shard of shards) {
    const name = groupOf(shard, by);
    (groups.get(name) || groups.set(name, []).get(name)).push(shard);
  }
  const grid = byId('grid');
  const size = shards.length <= ROOMY_MAX ? 'roomy' : shards.length <= DENSE_MAX ? 'dense' : 'tiny';
  const newHeirs = recentHeirs(heirs, view);
  grid.className = size;
  byId('legend-guard').hidden = !shards.some(({master}) => master.guard);
  place(grid, [...groups.keys()].sort((a, b) => a.localeCompare(b, 'en', {numeric: true})).map((name) => {
    const group = groupElement(name), members = groups.get(name);
    const troubled = members.filter((shard) => shard.trouble > 1).length;
    const tileOf = (shard) => drawTile(shard, ranges.get(shard.id) || [], newHeirs, size === 'roomy');
    group.heading.replaceChildren(name.replace(/^[\ufffe\uffff]/, '') || (hasShards(view) ? 'All shards' : 'All members'), ' ', el('span', {},
      count(members.length) + (troubled ? `, ${count(troubled)} with problems` : '')));
    place(group.tiles, size === 'tiny' ? inSquares(group, members, tileOf) : members.map(tileOf));
    return group.element;
  }));
  for (const id of tiles.keys())
    if (!view.nodes.has(id))
      tiles.delete(id);
  keepOneTabStop(grid);
}

/* Masters are new for ten minutes. */
function recentHeirs(heirs, view) {
  const recent = new Set();
  for (let i = past.events.length - 1; i >= 0; i--) {
    const e = past.events[i];
    if (e.at_ms < view.taken_ms - 600000)
      break;
    if (e.event === '+switch-master' && e.at_ms <= view.taken_ms + 1000 && heirs.get(e.old) === e.new)
      recent.add(e.new);
  }
  return recent;
}

const groupElements = new Map();

function groupElement(name) {
  if (!groupElements.has(name)) {
    const heading = el('h3'), box = el('div', {class: 'tiles'});
    groupElements.set(name, {heading, tiles: box, squares: [], element: el('section', {class: 'group'}, heading, box)});
  }
  return groupElements.get(name);
}

/* ---- keyboard: one stop of the Tab key, arrows from tile to tile ---- */

function keepOneTabStop(grid) {
  if (grid.querySelector('.tile[tabindex="0"]'))
    return;
  grid.querySelector('.tile')?.setAttribute('tabindex', '0');
}

function focusTile(tile) {
  for (const old of byId('grid').querySelectorAll('.tile[tabindex="0"]'))
    old.setAttribute('tabindex', '-1');
  tile.setAttribute('tabindex', '0');
  tile.focus();
}

/* The next tile in a direction: along the row, or the nearest one in the next row. */
function neighbour(tile, key) {
  const all = [...byId('grid').querySelectorAll('.tile')], at = all.indexOf(tile);
  if (key === 'ArrowLeft' || key === 'ArrowRight')
    return all[at + (key === 'ArrowRight' ? 1 : -1)];
  if (key === 'Home' || key === 'End')
    return all.at(key === 'Home' ? 0 : -1);
  const step = key === 'ArrowDown' ? 1 : -1, here = tile.getBoundingClientRect();
  let best, bestFar = Infinity;
  for (let i = at + step; i >= 0 && i < all.length; i += step) {
    const box = all[i].getBoundingClientRect(), rows = (box.top - here.top) * step * 1000;
    const far = rows + Math.abs(box.left - here.left);
    if (rows > 1000 && far < bestFar)
      [best, bestFar] = [all[i], far];
    else if (rows > bestFar + 200000) // beyond the square that begins beside it
      break;
  }
  return best;
}

function listenToGrid(grid) {
  const tip = el('div', {id: 'tip', 'aria-hidden': 'true', hidden: true});
  document.body.append(tip);
  grid.addEventListener('keydown', (event) => {
    const tile = event.target.closest('.tile');
    if (!tile || !/^(Arrow.*|Home|End)$/.test(event.key))
      return;
    const next = neighbour(tile, event.key);
    event.preventDefault();
    if (next)
      focusTile(next);
  });
  const point = (event) => {
    const tile = event.target.closest?.('.tile');
    tip.hidden = !tile || grid.className === 'roomy';
    if (tip.hidden)
      return;
    tip.textContent = tile.getAttribute('aria-label');
    const box = tile.getBoundingClientRect();
    tip.style.left = `${Math.max(8, Math.min(box.left, innerWidth - tip.offsetWidth - 8))}px`;
    tip.style.top = `${box.bottom + tip.offsetHeight + 8 < innerHeight ? box.bottom + 6 : box.top - tip.offsetHeight - 6}px`;
  };
  grid.addEventListener('pointerover', point);
  grid.addEventListener('focusin', point);
  for (const type of ['pointerleave', 'focusout'])
    grid.addEventListener(type, () => { tip.hidden = true; });
}
