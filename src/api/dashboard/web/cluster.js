'use strict';
/* A view of the cluster as people think of it: shards, each a master and who copies it. */

const SLOTS = 16384;

/* What /api/cluster answers, with its nodes by id. */
function readView(json) {
  const view = {...json, nodes: new Map(), left: []};
  for (const node of json.nodes) {
    node.state = stateOf(node);
    if (node.health === 'left' && !node.flags.includes('myself'))
      view.left.push(node);
    else
      view.nodes.set(node.id, node);
  }
  return view;
}

const hasCrashed = (node) => node.crashed_since_ms !== undefined;
const isFenced = (node) => node.fenced_since_ms !== undefined;

const hasShards = (view) => (view.health?.scope || 'slots') === 'slots';
const isFleet = (view) => view.health?.scope === 'membership'; // or any other cluster without slots
const isPaged = (view) => Boolean(view.totals); // it has only the nodes that the page shows
const tagsOf = (node) => new Map(Object.entries(node.tags || {}));

const LOOKS = {fail: 'failed', crashed: 'failed', pfail: 'suspected', unreachable: 'suspected', refusing: 'suspected'};

/* How a node is drawn. A film has only the flags. */
function stateOf({health, flags}) {
  return LOOKS[health ?? (flags.includes('fail') ? 'fail' : flags.includes('fail?') && 'pfail')] || 'well';
}

const isUnreplicated = (node) => Boolean(node.replication) && node.replication !== 'streaming';

function stateWord(node) {
  if (node.status === 'unstable' || node.status === 'left')
    return node.status;
  if (node.state === 'well')
    return isStale() ? 'unknown' : isUnreplicated(node) ? 'not replicating' : 'healthy';
  if (node.state === 'suspected')
    return node.health === 'refusing' ? 'refusing' : 'suspected';
  return hasCrashed(node) ? 'crashed' : isFenced(node) ? 'fenced' : node.state;
}

/* Address without the bus port, which is of no use to anybody who reads. */
function clientAddress(address) {
  return address.replace(/@\d*$/, '');
}

function hostOf(node) {
  return node.hostname || clientAddress(node.address).replace(/:\d*$/, '') || 'no address';
}

/* Who is called what: the name a node chose, or else where it is. */
function nameOf(node) {
  return node.name || clientAddress(node.address).replace(/^:\d*$/, node.hostname || node.id.slice(0, 8));
}

/* Who has a node's place now, after all who had it in between. */
function heirOf(id, heirs) {
  while (heirs.has(id))
    id = heirs.get(id);
  return id;
}

/* The shard a dead master belonged to is known from its shard id, or from who took its place: that
 * may be long before anybody counts it as failed. */
function placeOf(node, view, heirs, owners) {
  if (node.role === 'replica') {
    const master = view.nodes.get(node.master);
    return master && master.role === 'replica' && master.master !== node.id ? master.master : node.master || node.id;
  }
  return node.slots > 0 ? node.id : owners.get(node.shard) || heirOf(node.id, heirs);
}

/* What needs somebody comes first, the rest in the order of slots, which stays when a master
 * changes. heirs: who took whose place. */
function shardsOf(view, heirs) {
  const owners = new Map(), shards = new Map();
  for (const node of view.nodes.values())
    if (node.role === 'master' && node.slots > 0 && node.shard)
      owners.set(node.shard, node.id);
  for (const node of view.nodes.values()) {
    let id = placeOf(node, view, heirs, owners);
    if (!view.nodes.has(id))
      id = node.id;
    if (!shards.has(id))
      shards.set(id, {id, master: view.nodes.get(id), others: []});
    if (id !== node.id)
      shards.get(id).others.push(node);
  }
  const firstSlot = new Map(view.slots.map(([first, , id]) => [id, first]).reverse());
  for (const shard of shards.values()) {
    shard.trouble = troubleOf(shard);
    shard.first = firstSlot.get(shard.id) ?? SLOTS;
  }
  return [...shards.values()].sort((a, b) => b.trouble - a.trouble || bySlots(a, b));
}

const bySlots = (a, b) => a.first - b.first || (a.id < b.id ? -1 : 1);

/* The rank of a shard in the grid; 0 if all its nodes are well. */
function troubleOf(shard) {
  const {master, others} = shard;
  if (master.guard && master.state !== 'well')
    return master.state === 'failed' ? 3 : 2;
  if (master.state === 'failed')
    return master.slots > 0 ? 6 : 1;
  if (master.state === 'suspected')
    return master.slots > 0 ? 5 : 1;
  if (others.length > 0 && others.every((node) => node.state === 'failed'))
    return 4;
  if (others.some((node) => node.state === 'failed'))
    return 3;
  return others.some((node) => node.state === 'suspected' || isUnreplicated(node)) ? 2 : 0;
}

/* Ranges of the slots a node owns, as [first, last]. */
function rangesOf(view, id) {
  return view.slots.filter((range) => range[2] === id);
}

function ownerOf(view, slot) {
  const range = view.slots.find(([first, last]) => first <= slot && slot <= last);
  return range && view.nodes.get(range[2]);
}

/* Of a key as Redis Cluster has it: CRC16 of what stands in the first {...}, or of all. */
function slotOf(key) {
  const open = key.indexOf('{'), close = key.indexOf('}', open + 1);
  const hashed = open >= 0 && close > open + 1 ? key.slice(open + 1, close) : key;
  let crc = 0;
  for (const byte of new TextEncoder().encode(hashed)) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++)
      crc = (crc & 0x8000 ? crc << 1 ^ 0x1021 : crc << 1) & 0xffff;
  }
  return crc % SLOTS;
}
