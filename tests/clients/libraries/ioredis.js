// node ioredis.js PORT OTHER_PORT CLUSTER_PORT: two clients at two nodes, then two cluster clients.
const assert = require('node:assert/strict');
const {once} = require('node:events');
const Redis = require('ioredis');

const [port, otherPort, clusterPort] = process.argv.slice(2).map(Number);

async function exercise(one, other) {
  await one.set('text', Buffer.from([0, 255]), 'EX', 1000);
  assert.deepEqual(await other.getBuffer('text'), Buffer.from([0, 255]));
  await one.hset('hash', {a: 1, b: 2});
  assert.deepEqual(await other.hgetall('hash'), {a: '1', b: '2'});
  assert.equal(await one.sadd('set', 'a', 'b', 'a'), 2);
  await one.zadd('ranks', 2.5, 'a', 1, 'b');
  assert.deepEqual(await other.zrange('ranks', 0, -1), ['b', 'a']);
  const id = await one.xadd('stream', '*', 'a', 'b');
  assert.deepEqual(await other.xrange('stream', '-', '+'), [[id, ['a', 'b']]]);

  one.defineCommand('size', {numberOfKeys: 1, lua: 'return redis.call("scard", KEYS[1])'});
  assert.deepEqual([await one.size('set'), await one.size('none')], [2, 0]);
  assert.deepEqual(await one.multi().incr('{a}count').rpush('{a}list', 1, 2).exec(),
                   [[null, 1], [null, 2]]);

  const popped = other.blpop('jobs', 0);
  await one.rpush('jobs', 'first');
  assert.deepEqual(await popped, ['jobs', 'first']);

  await other.subscribe('news');
  const heard = once(other, 'message');
  await one.publish('news', 'hello');
  assert.deepEqual(await heard, ['news', 'hello']);
}

async function main() {
  await exercise(new Redis({port, db: 1}), new Redis({port: otherPort, db: 1}));
  const cluster = () => new Redis.Cluster([{host: '127.0.0.1', port: clusterPort}]);
  await exercise(cluster(), cluster());
  process.exit();
}

main();
