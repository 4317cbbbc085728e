// BullMQ with jobs of every kind. Each is completed exactly once. It is run again only if it has
// failed or stalled, which is what BullMQ promises.
const assert = require('node:assert/strict');
const {setTimeout: sleep} = require('node:timers/promises');
const {FlowProducer, Queue, QueueEvents, UnrecoverableError, Worker} = require('bullmq');

// A worker takes an error in `moveToCompleted` for a failure of the job, so every job has several.
const attempts = 9;
const delayMs = 300;
const limiter = {max: 2, duration: 200};

// A queue, with all that its workers and its events have told.
class Watched {
  added = [];
  runs = [];
  heard = {completed: [], failed: [], stalled: [], delayed: [], progress: []};

  constructor(stage, name) {
    const {port, db, prefix, note} = this.stage = stage;
    this.options = {prefix, connection: {port, db, retryStrategy: () => 100}};
    this.queue = new Queue(name, this.options).on('error', note);
    const events = new QueueEvents(name, {...this.options, lastEventId: '0'}).on('error', note);
    for (const [event, ids] of Object.entries(this.heard)) {
      events.on(event, ({jobId}) => ids.push(jobId));
    }
  }

  // An id makes it safe to add a job again.
  async add(name, options = {}) {
    const jobId = `${name}-${this.added.length}`;
    this.added.push(jobId);
    await this.stage.surely(() => this.queue.add(name, {}, {jobId, attempts, ...options}));
  }

  startWorker(options = {}, process = () => {}) {
    const soon = {lockDuration: 2000, stalledInterval: 500, runRetryDelay: 100, drainDelay: 1};
    const run = (job) => (this.runs.push(job), process(job));
    return new Worker(this.queue.name, run,
                      {...this.options, ...soon, maxStalledCount: 99, ...options})
        .on('error', this.stage.note);
  }

  // Answers the jobs as they are stored, in the order in which they were added.
  async finish() {
    const {queue, stage, added, heard} = this;
    await stage.until(`all jobs of ${queue.name} end`, () =>
        added.every((id) => heard.completed.includes(id) || heard.failed.includes(id)));
    assert.deepEqual(heard.failed, []);
    assert.equal(new Set(heard.completed).size, heard.completed.length, 'completed twice');
    const jobs = await stage.surely(() => Promise.all(added.map((id) => queue.getJob(id))));
    for (const {id, attemptsMade, stalledCounter} of jobs) {
      const runs = this.runs.filter((job) => job.id === id).length;
      assert.ok(runs >= 1 && runs <= attemptsMade + stalledCounter, `${id} ran ${runs} times`);
    }
    return jobs;
  }
}

// Each of these starts a queue. `more` adds jobs while the node dies, `last` is called once after
// that, and `judge` gets all jobs when they are done.
async function mixed(stage) {
  const it = new Watched(stage, 'mixed');
  const process = async (job) => {
    if (job.name === 'delayed' && Date.now() < job.timestamp + delayMs) {
      throw new UnrecoverableError('too early');
    }
    await job.updateProgress(50);
    if (job.name === 'retried' && job.attemptsMade < 2) {
      throw new Error('not yet');
    }
    return job.id;
  };
  it.startWorker({concurrency: 4}, process);
  it.startWorker({concurrency: 4}, process);
  const more = () => Promise.all([
    it.add('plain'),
    it.add('delayed', {delay: delayMs}),
    it.add('retried', {backoff: {type: 'fixed', delay: 50}}),
  ]);
  const judge = (jobs) => jobs.forEach((job) => {
    assert.equal(job.returnvalue, job.id);
    assert.ok(it.heard.progress.includes(job.id));
    assert.ok(job.name !== 'retried' || job.attemptsMade >= 3);
  });
  return {it, more, judge};
}

// The jobs pile up while the node dies. Their worker starts when all are there.
async function priorities(stage) {
  const it = new Watched(stage, 'priorities');
  const more = () => it.add('ranked', {priority: 1 + (it.added.length * 7) % 5});
  const judge = (jobs) => {
    const undisturbed = jobs.filter((job) => job.attemptsStarted === 1).map(({id}) => id);
    const order = it.runs.filter(({id}) => undisturbed.includes(id)).map(({opts}) => opts.priority);
    assert.deepEqual(order, [...order].sort());
  };
  return {it, more, judge, last: () => it.startWorker()};
}

async function rates(stage) {
  const it = new Watched(stage, 'rates');
  it.startWorker({limiter, concurrency: 4});
  it.startWorker({limiter, concurrency: 4});
  const began = performance.now();
  await Promise.all(Array.from({length: 4 * limiter.max}, () => it.add('limited')));
  await it.finish();
  assert.ok(performance.now() - began >= 3 * limiter.duration, 'faster than the limit');
  return {it, more: () => it.add('limited')};
}

async function flows(stage) {
  const it = new Watched(stage, 'flows');
  const producer = new FlowProducer(it.options).on('error', stage.note);
  it.startWorker({concurrency: 4}, async (job) =>
      Object.values(await job.getChildrenValues()).reduce((sum, each) => sum + each, 1));
  const node = (name, ...children) => {
    const jobId = `${name}-${it.added.length}`;
    it.added.push(jobId);
    return {name, queueName: 'flows', opts: {jobId, attempts}, children};
  };
  const more = () => {
    const tree = node('root', node('leaf'), node('branch', node('leaf')));
    // A flow does not report an error inside its transaction, so look whether it is there.
    return stage.until('a flow is added', async () => {
      await producer.add(tree).catch(stage.note);
      return stage.surely(() => it.queue.getJob(tree.opts.jobId));
    });
  };
  const sizes = {leaf: 1, branch: 2, root: 4};
  const judge = (jobs) => jobs.forEach((job) => assert.equal(job.returnvalue, sizes[job.name]));
  return {it, more, judge};
}

async function schedulers(stage) {
  const it = new Watched(stage, 'schedulers');
  it.startWorker();
  for (const [name, repeat] of [['often', {every: 200}], ['cron', {pattern: '* * * * * *'}]]) {
    await stage.surely(() => it.queue.upsertJobScheduler(name, repeat, {name, opts: {attempts}}));
  }
  const last = async () => {
    const before = it.runs.length;
    await stage.until('both schedulers go on', () =>
        new Set(it.runs.slice(before).map(({name}) => name)).size === 2);
    for (const name of ['often', 'cron']) {
      await stage.surely(() => it.queue.removeJobScheduler(name));
    }
    it.added = [...new Set(it.runs.map(({id}) => id))];
  };
  return {it, last};
}

// A worker hangs in a job while the node dies, and then goes away without a word.
async function stalled(stage) {
  const it = new Watched(stage, 'stalled');
  const hanging = it.startWorker({}, () => new Promise(() => {}));
  await it.add('abandoned');
  await stage.until('the job is taken', () => it.runs.length > 0);
  const last = () => hanging.close(true).then(() => it.startWorker());
  return {it, last, judge: () => assert.ok(it.heard.stalled.includes(it.added[0]))};
}

module.exports = async (stage) => {
  const kinds = [mixed, priorities, rates, flows, schedulers, stalled];
  const queues = await Promise.all(kinds.map((start) => start(stage)));
  await stage.work(queues.length, async (loop) => {
    await queues[loop].more?.();
    return sleep(100, true);
  });
  let [jobs, runs] = [0, 0];
  await Promise.all(queues.map(async ({it, judge, last}) => {
    await last?.();
    const all = await it.finish();
    judge?.(all);
    jobs += all.length;
    runs += it.runs.length;
  }));
  return `${jobs} jobs in ${runs} runs`;
};
