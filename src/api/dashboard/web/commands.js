'use strict';
/* The commands that a node's panel offers. A command holds nothing that a peer could have chosen
 * freely, and its description says where it works. */
/* global isFleet, isUnreplicated, nameOf, source */
/* exported commandsFor, withAccess */

const PLAIN_ID = /^[0-9a-f]{40}$/, PLAIN_ADDRESS = /^([0-9a-fA-F.:]+):(\d+)@\d+$/, PLAIN_OPTIONS = /^[\w ./:-]+$/;

const onHostOf = (node) => `, on the host of ${nameOf(node)}`;

/* For the node that serves the page, which has told how its own host reaches it. */
function ownCommand(what, view, words) {
  const {options, password} = source.access || {};
  return options && PLAIN_OPTIONS.test(options) &&
    [`${what}${onHostOf(view.self)}${password ? ', with the password in REDISCLI_AUTH' : ''}`, `hearsayctl ${options} ${words}`];
}

/* Completes the commands in a remedy. Only `status` is meant for another host. */
function withAccess(remedy) {
  const {options} = source.access || {};
  return options && PLAIN_OPTIONS.test(options) ? remedy.replace(/'hearsayctl (?!status|-)/g, `'hearsayctl ${options} `) : remedy;
}

/* For another node. If this node is in protected mode, the members of its cluster probably are too,
 * and accept only loopback. */
function peerCommand(what, view, node, words) {
  const [, host, port] = PLAIN_ADDRESS.exec(node.address) || [];
  const isLocalOnly = source.access?.protected && !view.monitor && !/^(127\.|::1$)/.test(host);
  return host && port !== '0' && (isLocalOnly ? [what + onHostOf(node), `redis-cli -p ${port} ${words}`]
    : [what, `redis-cli -h ${host} -p ${port} ${words}`]);
}

function clusterCommands(node, view, id) {
  const working = [...view.nodes.values()].filter(({state}) => state === 'well'), isWell = node.state === 'well';
  const replica = working.find(({master}) => master === node.id);
  return [
    node.role === 'master' && node.slots > 0 && node.state === 'failed' && replica &&
      peerCommand(`Promote ${nameOf(replica)} now (unreplicated writes are lost)`, view, replica, 'cluster failover force'),
    node.role === 'replica' && isWell && !isUnreplicated(node) &&
      peerCommand('Switch over to this replica (no writes are lost)', view, node, 'cluster failover'),
    node.state === 'failed' && node.slots === 0 && id && working.length > 0 &&
      peerCommand('Remove it permanently (run this for every node)', view, working[0], `cluster forget ${id}`),
    node.guard && isWell && peerCommand('Show the state of this guard', view, node, 'hearsay guard'),
    isWell && peerCommand('Show its view of the cluster', view, node, 'cluster nodes'),
  ];
}

/* [what it is for, command] */
function commandsFor(node, view) {
  const id = PLAIN_ID.test(node.id) && node.id, canAsk = id && view.self;
  return [
    canAsk && (node.state !== 'well' || isFleet(view)) && ownCommand('Explain its state', view, `why ${id}`),
    ...isFleet(view) ? [canAsk && node.state === 'failed' && ownCommand('Remove it permanently', view, `forget ${id}`)]
      : clusterCommands(node, view, id),
  ].filter(Boolean);
}
