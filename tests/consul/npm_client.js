'use strict';
/* The usual calls of npm's consul. Any rejection or failed assertion ends the process with 1. */
const assert = require('assert');
const {once} = require('events');
const Consul = require('consul');

async function main() {
  const consul = new Consul({host: '127.0.0.1'});
  assert.deepStrictEqual(await consul.catalog.datacenters(), ['prod']);
  assert.strictEqual((await consul.agent.self()).Config.NodeName, 'm1');
  await consul.agent.service.register({name: 'js', id: 'js-1', port: 1, tags: ['a'], meta: {k: 'v'}, check: {ttl: '1h'}});
  const watch = consul.watch({method: consul.health.service, options: {service: 'js', passing: true}});
  assert.deepStrictEqual((await once(watch, 'change'))[0], []);
  const changed = once(watch, 'change');
  await consul.agent.check.pass('service:js-1');
  assert.deepStrictEqual((await changed)[0][0].Service.Meta, {k: 'v'});
  watch.end();
  assert.deepStrictEqual((await consul.catalog.service.list()).js, ['a']);
  await consul.agent.service.maintenance({id: 'js-1', enable: true});
  assert.strictEqual((await consul.health.state('critical')).length, 1);
  await consul.agent.service.deregister('js-1');
  assert.deepStrictEqual(await consul.catalog.service.nodes('js'), []);
  await assert.rejects(consul.kv.get('key'), /not implemented/i);
}

main();
