// node glide.js PORT OTHER_PORT CLUSTER_PORT: two clients at two nodes, then two cluster clients.
const assert = require('node:assert/strict');
const {Batch, ClusterBatch, GlideClient, GlideClusterClient, Script} =
    require('@valkey/valkey-glide');

const [port, otherPort, clusterPort] = process.argv.slice(2).map(Number);

async function exercise(one, other, transaction) {
  await one.mset({text: 'a', more: 'b'});
  assert.deepEqual(await other.mget(['text', 'none', 'more']), ['a', null, 'b']);
  await one.hset('hash', {a: '1'});
  assert.deepEqual(await other.hgetall('hash'), [{field: 'a', value: '1'}]);
  await one.sadd('set', ['a', 'b']);
  assert.deepEqual(await other.smembers('set'), new Set(['a', 'b']));
  await one.zadd('ranks', {a: 2.5});
  assert.deepEqual(await other.zrangeWithScores('ranks', {start: 0, end: -1}),
                   [{element: 'a', score: 2.5}]);
  await one.xadd('stream', [['a', 'b']]);
  assert.equal((await other.xinfoStream('stream')).length, 1);

  const script = new Script('return redis.call("scard", KEYS[1])');
  assert.equal(await one.invokeScript(script, {keys: ['set']}), 2);
  assert.deepEqual(await one.exec(transaction.incr('{a}count').rpush('{a}list', ['a', 'b']), true),
                   [1, 2]);

  const popped = other.blpop(['jobs'], 0);
  await one.rpush('jobs', ['first']);
  assert.deepEqual(await popped, ['jobs', 'first']);

  await other.subscribe(new Set(['news']), 60_000);
  await one.publish('hello', 'news');
  assert.equal((await other.getPubSubMessage()).message, 'hello');
}

async function main() {
  const at = (port) => ({
    addresses: [{host: '127.0.0.1', port}],
    requestTimeout: 60_000,
    advancedConfiguration: {connectionTimeout: 60_000},
  });
  const client = (port) => GlideClient.createClient({...at(port), databaseId: 1});
  await exercise(await client(port), await client(otherPort), new Batch(true));
  const cluster = () => GlideClusterClient.createClient(at(clusterPort));
  await exercise(await cluster(), await cluster(), new ClusterBatch(true));
  process.exit();
}

main();
