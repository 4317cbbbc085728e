// node node_redis.js PORT OTHER_PORT CLUSTER_PORT: two clients at two nodes, then two cluster
// clients. All speak RESP3, and the second of each pair keeps a cache.
const assert = require('node:assert/strict');
const {BasicClientSideCache, BasicPooledClientSideCache} = require('redis');
const {createClient, createCluster} = require('redis');

const [port, otherPort, clusterPort] = process.argv.slice(2);

async function exercise(one, other, cache) {
  await one.hSet('hash', {a: 1, b: 2});
  assert.deepEqual({...await other.hGetAll('hash')}, {a: '1', b: '2'});
  await one.sAdd('set', ['a', 'b']);
  assert.deepEqual((await other.sMembers('set')).sort(), ['a', 'b']);
  await one.zAdd('ranks', {score: 2.5, value: 'a'});
  assert.deepEqual(await other.zRangeWithScores('ranks', 0, -1), [{value: 'a', score: 2.5}]);
  const id = await one.xAdd('stream', '*', {a: 'b'});
  await one.xGroupCreate('stream', 'group', '0');
  await other.xReadGroup('group', 'me', {key: 'stream', id: '>'});
  assert.equal(await one.xAck('stream', 'group', id), 1);

  assert.equal(await one.eval('return redis.call("scard", KEYS[1])', {keys: ['set']}), 2);
  assert.deepEqual(await one.multi().incr('{a}count').rPush('{a}list', ['a', 'b']).exec(), [1, 2]);

  const popped = other.blPop('jobs', 0);
  await one.rPush('jobs', 'first');
  assert.deepEqual(await popped, {key: 'jobs', element: 'first'});

  // The invalidation of a write may come after a read that has seen the write. So read until the
  // cache answers; after that only an invalidation can bring the new value.
  await one.set('text', 'old');
  for (const hits = cache.stats().hitCount; cache.stats().hitCount === hits;) {
    assert.equal(await other.get('text'), 'old');
  }
  await one.set('text', 'new');
  while (await other.get('text') !== 'new') {
    await other.ping();
  }
  for (let i = 0; i < 50; ++i) {
    await other.set('text', `own ${i}`);
    assert.equal(await other.get('text'), `own ${i}`);
  }

  for (const [subscribe, publish] of [['subscribe', 'publish'], ['sSubscribe', 'sPublish']]) {
    let hear;
    const heard = new Promise((resolve) => hear = resolve);
    await other[subscribe]('news', hear);
    await one[publish]('news', publish);
    assert.equal(await heard, publish);
  }
}

async function main() {
  const client = (at, clientSideCache) =>
      createClient({url: `redis://127.0.0.1:${at}/1`, RESP: 3, clientSideCache}).connect();
  const cache = new BasicClientSideCache();
  await exercise(await client(port), await client(otherPort, cache), cache);

  const rootNodes = [{url: `redis://127.0.0.1:${clusterPort}`}];
  const cluster = (clientSideCache) =>
      createCluster({rootNodes, RESP: 3, clientSideCache}).connect();
  const pooled = new BasicPooledClientSideCache();
  await exercise(await cluster(), await cluster(pooled), pooled);
  process.exit();
}

main();
