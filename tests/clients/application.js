// An application that increments a counter through a stock client, for tests/system/clients.py.
//
//     node application.js CLIENT UNDER_WAY NODES
//
// NODES is JSON: [{"region": ..., "resp": "host:port", "http": "host:port"}], the preferred first.
// Each line of input is answered with one of JSON. After the line "end" that has the counter too.
const {randomUUID} = require('node:crypto');
const {createInterface} = require('node:readline');
const {setTimeout: sleep} = require('node:timers/promises');
const Redis = require('ioredis');
const {createClient, createMultiDbClient, LagAwareHealthCheck} = require('redis');

const [kind, underWay] = process.argv.slice(2);
const nodes = JSON.parse(process.argv[4]);
const url = `redis://${nodes[0].resp}`;
const seen = {done: 0, failed: [], broken: 0, pause_ms: 0};
const noteBreak = () => ++seen.broken;

function ioredis(maintNotifications) {
  const client = new Redis(url, {maintNotifications});
  return client.on('error', noteBreak).on('reconnecting', noteBreak);
}

// As in docs/guide/clients.md.
async function multiDb() {
  const {client} = createMultiDbClient({
    databases: nodes.map(({region, resp}, i) =>
        ({id: region, weight: 1 / (i + 1), options: {url: `redis://${resp}`}})),
    healthChecks: [new LagAwareHealthCheck({
      restEndpoint: (id) => `http://${nodes.find(({region}) => region === id).http}`,
      bdbUid: 1,
    })],
    failureDetector: {minNumOfFailures: 1, failureRateThreshold: 0},
  });
  client.on('error', noteBreak).on('failover', ({to}) => seen.region = to);
  await client.connect();
  return client;
}

const clients = {
  'ioredis': () => ioredis('enabled'),
  'ioredis-deaf': () => ioredis('disabled'),
  'node-redis': () => createClient({url}).on('error', noteBreak).connect(),
  'multi-db': multiDb,
};

async function main() {
  const client = await clients[kind]();
  const key = randomUUID();
  let goesOn = true;
  let last = performance.now();
  const workers = Array.from({length: Number(underWay)}, async () => {
    while (goesOn) {
      try {
        await client.incr(key);
        ++seen.done;
        seen.pause_ms = Math.max(seen.pause_ms, Math.round(performance.now() - last));
        last = performance.now();
      } catch (error) {
        seen.failed.push(error.message || error.constructor.name);
        await sleep(10);
      }
    }
  });
  for await (const line of createInterface({input: process.stdin})) {
    if (line === 'end') {
      goesOn = false;
      await Promise.all(workers);
      seen.counter = await client.incr(key) - 1;
    }
    console.log(JSON.stringify(seen));
  }
  process.exit();
}

main();
