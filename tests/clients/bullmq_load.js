// A load of BullMQ for the benchmarks in tools/bench. It prints one line of JSON.
//
//     node bullmq_load.js PORT DATABASE SECONDS
//
// Each producer adds a job, and the next one when the worker has completed it.
const {Queue, Worker} = require('bullmq');

const [port, db, seconds] = process.argv.slice(2).map(Number);
const producers = 16;
const name = `load${process.pid}`;
const options = {connection: {host: '127.0.0.1', port, db}};

async function main() {
  const queue = new Queue(name, options);
  const completed = [];
  const worker = new Worker(name, async () => {}, {...options, concurrency: producers})
      .on('completed', ({data}) => completed[data]());
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  const took = [];
  const began = performance.now();
  await Promise.all(Array.from({length: producers}, async (_, producer) => {
    for (let now = began; now < began + 1000 * seconds; now = performance.now()) {
      const done = new Promise((resolve) => completed[producer] = resolve);
      await queue.add('job', `${producer}`);
      await done;
      took.push(performance.now() - now);
    }
  }));
  const line = JSON.stringify({took_ms: took, seconds: (performance.now() - began) / 1000});
  process.stdout.write(`${line}\n`, () => process.exit());  // An earlier exit would cut it at 64 KiB.
}

main();
