// For tests/system/large.py: adds jobs to a queue, or drains it. It prints how many then wait.
//
//     node bullmq_drain.js PORT QUEUE JOBS     0 jobs: drain
const {Queue} = require('bullmq');

async function main(port, name, jobs) {
  const queue = new Queue(name, {connection: {host: '127.0.0.1', port: Number(port)}});
  for (let added = 0; added < jobs; added += 500) {
    await queue.addBulk(Array.from({length: 500}, (_, i) => ({name: 'job', data: added + i})));
  }
  if (jobs == 0) {
    await queue.drain();
  }
  console.log(await queue.getWaitingCount());
  process.exit();
}

main(...process.argv.slice(2));
