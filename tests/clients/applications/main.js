// Applications that work while tests/system/applications.py kills a node.
//
//     node main.js PORT...
//
// They use the first port that answers. When all are at work, this prints "at work". A line of
// input then says that a node is dead. The exit code is 0 if every promise was kept.
const {once} = require('node:events');
const net = require('node:net');
const {setTimeout: sleep} = require('node:timers/promises');

const ports = process.argv.slice(2);
const applications = ['bullmq', 'redlock', 'rate_limit', 'sessions'];
const places = [0, 1].map((db) => ({db, prefix: `run${process.pid}`}));
const patienceMs = 120_000;

// What a load balancer in front of the nodes does.
function forward(client, [port, ...others]) {
  const node = net.connect({host: '127.0.0.1', port, noDelay: true});
  node.once('error', () => others.length > 0 ? forward(client, others) : client.destroy());
  node.once('connect', () => {
    node.removeAllListeners('error').on('error', () => client.destroy());
    client.on('close', () => node.destroy()).pipe(node).pipe(client);
  });
}

const dead = once(process.stdin, 'data');
let beginning = applications.length * places.length;

// What an application gets: where its data is, and ways to wait.
class Stage {
  errors = {};

  constructor(name, port, {db, prefix}) {
    Object.assign(this, {name: `${name} in database ${db}`, port, db, prefix});
  }

  note = (error) => {
    const kind = error.message.replace(/\d+/g, 'N').slice(0, 50);
    this.errors[kind] = (this.errors[kind] ?? 0) + 1;
  };

  async until(what, isSo) {
    for (const due = performance.now() + patienceMs; !await isSo(); await sleep(20)) {
      if (performance.now() > due) {
        throw new Error(`not within ${patienceMs} ms: ${what}`);
      }
    }
  }

  // Repeats a request that may safely happen twice, until it has an answer.
  async surely(request) {
    let answer;
    await this.until(`${request}`, async () => {
      try {
        answer = await request();
        return true;
      } catch (error) {
        return this.note(error);
      }
    });
    return answer;
  }

  // Runs `step` in some loops at once: before the node dies, meanwhile, and afterwards.
  // A step answers whether it has succeeded.
  async work(loops, step) {
    let goesOn = true;
    const done = Array(loops).fill(0);
    const running = done.map(async (_, loop) => {
      while (goesOn) {
        done[loop] += await step(loop) ? 1 : 0;
      }
    });
    const goOn = () => {
      const enough = done.map((count) => count + 3);
      return this.until('work goes on', () => done.every((count, i) => count >= enough[i]));
    };
    await goOn();
    if (--beginning === 0) {
      console.log('at work');
    }
    await dead;
    await goOn();
    goesOn = false;
    await Promise.all(running);
  }
}

async function run(name, stage) {
  try {
    const result = await require(`./${name}.js`)(stage);
    console.log(`ok: ${stage.name}: ${result}; errors: ${JSON.stringify(stage.errors)}`);
  } catch (error) {
    console.error(`wrong: ${stage.name}:`, error, stage.errors);
    process.exit(1);
  }
}

const balancer = net.createServer({noDelay: true}, (client) => {
  forward(client.on('error', () => {}), ports);
});
balancer.listen(0, '127.0.0.1', async () => {
  const {port} = balancer.address();
  await Promise.all(applications.flatMap(
      (name) => places.map((place) => run(name, new Stage(name, port, place)))));
  process.exit();
});
