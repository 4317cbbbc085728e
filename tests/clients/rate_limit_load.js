// A load of rate-limit-redis for tools/bench/bench_applications.py. It prints one line of JSON.
//
//     node rate_limit_load.js PORT DATABASE SECONDS
//
// Each server counts the request of a random user, and the next one when it has the answer.
const Redis = require('ioredis');
const {RedisStore} = require('rate-limit-redis');

const [port, db, seconds] = process.argv.slice(2).map(Number);
const servers = 16;
const users = 10_000;

async function main() {
  const stores = await Promise.all(Array.from({length: servers}, async () => {
    const client = new Redis({host: '127.0.0.1', port, db});
    const store = new RedisStore({sendCommand: (...words) => client.call(...words)});
    await store.init({windowMs: 60_000});
    return store;
  }));
  const took = [];
  const began = performance.now();
  await Promise.all(stores.map(async (store) => {
    for (let now = began; now < began + 1000 * seconds; now = performance.now()) {
      await store.increment(`user:${Math.floor(Math.random() * users)}`);
      took.push(performance.now() - now);
    }
  }));
  const line = JSON.stringify({took_ms: took, seconds: (performance.now() - began) / 1000});
  process.stdout.write(`${line}\n`, () => process.exit());  // An earlier exit would cut it at 64 KiB.
}

main();
