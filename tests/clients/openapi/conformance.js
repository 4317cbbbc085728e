// node conformance.js HOST:PORT: calls every operation of a planet of `distkv dev`, and checks each
// request and answer against the planet's own /openapi.json. It ends with a dead region.
//
// The check goes both ways. An answer may have no member or header that is not described. Every
// success that is described must be seen, with each of its media types and headers.
const assert = require('node:assert/strict');
const {setTimeout: pause} = require('node:timers/promises');
const SwaggerParser = require('@apidevtools/swagger-parser');
const Ajv = require('ajv/dist/2020');

const base = `http://${process.argv[2]}`;
const PATIENCE_MS = 60_000;
// These need a spare node, TLS, or a lost directory. Only their refusals are checked.
const NEVER_SUCCEED = ['joinCluster', 'certifyNode', 'meetNodes', 'moveReplica', 'removeNode',
                       'revokeCertificate', 'setSigners', 'takeRecovery'];
// HTTP itself and browsers deal with these.
const PLAIN_HEADERS = ['cache-control', 'connection', 'content-length', 'content-security-policy',
                       'content-type', 'date', 'referrer-policy', 'x-content-type-options'];

const ajv = new Ajv({strict: false, validateFormats: false});
const operations = new Map();
const unseen = new Set();
let api;

function closed(_, schema) {
  const isOpen = schema?.type === 'object' && !('additionalProperties' in schema);
  return isOpen ? {...schema, additionalProperties: false} : schema;
}

async function load() {
  const text = await (await fetch(`${base}/openapi.json`)).text();
  await SwaggerParser.validate(JSON.parse(text));
  api = JSON.parse(text.replaceAll('"#/components/schemas/', '"api#/$defs/'), closed);
  ajv.addSchema({$defs: api.components.schemas}, 'api');
  for (const [path, methods] of Object.entries(api.paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      const name = operation.operationId;
      assert.match(name, /^[a-z][A-Za-z]+$/, `the name of ${method} ${path}`);
      assert(!operations.has(name), `${name} names two operations`);
      operations.set(name, {...operation, path, method: method.toUpperCase()});
      const {default: _, ...successes} = operation.responses;
      assert.notDeepEqual(successes, {}, `${name} describes no success`);
      for (const [status, answer] of Object.entries(successes)) {
        for (const part of ['', ...Object.keys({...answer.content, ...answer.headers})]) {
          unseen.add(`${name} ${NEVER_SUCCEED.includes(name) ? 400 : `${status} ${part}`}`.trim());
        }
      }
    }
  }
}

function check(schema, value, where) {
  assert(ajv.validate(schema, value), `${where}: ${ajv.errorsText()} ` +
         `${JSON.stringify(ajv.errors?.[0].params)} in ${JSON.stringify(value)}`);
}

function send(name, {body, accept = '*/*', authorization, ...given}) {
  const operation = operations.get(name);
  const query = new URLSearchParams();
  const headers = {accept, ...authorization && {authorization}};
  let path = operation.path;
  for (const [key, value] of Object.entries(given)) {
    const parameter = operation.parameters.find((each) => each.name === key);
    assert(parameter, `${name} describes no parameter ${key}`);
    check(parameter.schema, value, `${name}, ${key}`);
    if (parameter.in === 'path') path = path.replace(`{${key}}`, value);
    if (parameter.in === 'query') query.append(key, value);
    if (parameter.in === 'header') headers[key] = value;
  }
  const json = operation.requestBody?.content['application/json'];
  if (json && !Buffer.isBuffer(body)) {
    check(json.schema, body ?? json.example, `the body of ${name}`);
    body = JSON.stringify(body ?? json.example);
  }
  return fetch(`${base}${path}?${query}`, {method: operation.method, headers, body});
}

// Without a body, it sends the operation's example. A Buffer is sent as it is.
async function call(name, given = {}, status = 200) {
  const said = await send(name, given);
  const text = await said.text();
  const where = `${name} ${said.status}`;
  assert.equal(said.status, status, `${name} ${JSON.stringify(given)}: ${text}`);
  const described = status >= 400 ? api.components.responses.Problem
                                  : operations.get(name).responses[status];
  assert(described, `${where} is not described`);
  unseen.delete(where);
  for (const [header, value] of said.headers) {
    const known = Object.keys(described.headers).find((each) => each.toLowerCase() === header);
    assert(known || PLAIN_HEADERS.includes(header), `${where} describes no header ${header}`);
    if (known) {
      const {schema} = described.headers[known];
      check(schema, schema.type === 'integer' ? Number(value) : value, `${where}, ${header}`);
      unseen.delete(`${where} ${known}`);
    }
  }
  const type = said.headers.get('content-type')?.split(';')[0];
  const body = type?.endsWith('json') ? JSON.parse(text) : text;
  if (type || described.content) {
    assert(described.content?.[type], `${where} describes no body of type ${type}`);
    check(described.content[type].schema, body, where);
    unseen.delete(`${where} ${type}`);
  }
  return {body, headers: said.headers};
}

async function until(what, isSo) {
  for (const due = Date.now() + PATIENCE_MS; !await isSo(); await pause(100)) {
    assert(Date.now() < due, `not in time: ${what}`);
  }
}

async function keys() {
  const key = {keyspace: 'default', key: 'user:123'};
  const binary = {keyspace: 'default', key: '%FF'};
  await call('setKeyspaceHistory', {name: 'default'});
  await call('putKey', {...key, ttl: 1800, body: 'one'}, 201);
  const {headers} = await call('putKey', {...key, ttl_ms: 1800000, body: 'two'}, 204);
  const fresh = {level: 'strong', certificate: true};
  await call('getKey', {...key, ...fresh});
  await call('getKey', {...key, ...fresh, 'If-None-Match': headers.get('etag')}, 304);
  await call('putKey', {...key, 'If-None-Match': '*', body: 'three'}, 412);
  await call('putKey', {...binary, write_level: 'quorum', body: Buffer.from([255])}, 201);
  await call('read', {key: binary.key, ...fresh});
  await call('listKeys', {name: 'default', level: 'strong'});
  await call('deleteKey', binary, 204);
  await call('getKey', {...binary, history: true, level: 'strong'});
  await call('getKey', {...key, history: true, limit: 1, level: 'strong'});
  await call('getKey', {...binary, ...fresh}, 404);
  await call('read', {key: binary.key, ...fresh}, 404);
  await call('write');
}

async function feeds() {
  const keyspace = 'fed';
  await call('readFeed', {keyspace: 'shared'}, 400);  // It has no journal.
  await call('createKeyspace', {body: {name: keyspace, partitions: 1, journal: '1h', audit: 'on'}});
  await call('runCommands', {keyspace, body: {command: ['HSET', 'h', 'f', '1']}});
  await call('putKey', {keyspace, key: 'k', ttl: 100, body: Buffer.from([255])}, 201);
  const {body} = await call('readFeed', {keyspace, from: '-1h', match: 'k', wait_ms: 10000});
  assert.equal(body.changes[0].value_base64, '/w==');
  await call('readFeed', {keyspace, from: '-1h', limit: 10});
  const events = await call('readFeed', {keyspace, accept: 'text/event-stream',
                                         'Last-Event-ID': body.cursor});
  assert.match(events.body, /^event: mark\nid: /);
  await call('readFeed', {keyspace, from: 'snapshot', limit: 1});
  const trace = await call('traceKeys', {keyspace, body: {keys: ['h', 'k'], cone: [1, 2]}});
  assert.equal(trace.body.writes.length, 2);
  const {copies} = (await call('listStatements', {keyspace, slot: 0})).body;
  await call('readJournalCopy', {keyspace, ...copies[0], after: 0});
  await call('readCopy', {keyspace, from: 'snapshot', wait_ms: 100});
  await call('setKeyspaceAccess', {name: keyspace, body: {access: 'closed'}});
  await call('emptyKeyspace', {keyspace});
  const fill = Buffer.from([1, 7, 0, 1, 0]);  // Run 7 goes from position 0 to 1, without steps.
  await call('fillKeyspace', {keyspace, body: fill});
  assert.deepEqual((await call('getFillCursor', {keyspace})).body, {run: 7, position: 1});
  await call('dropKeyspace', {name: keyspace});
}

async function imports() {
  const keyspace = 'moved';
  await call('createKeyspace', {body: {name: keyspace, partitions: 1, access: 'closed'}});
  await call('putFillNote', {keyspace, note: 'import', body: Buffer.from('text')});
  await call('readNamedKeys', {keyspace, body: Buffer.from('\x01\x01\x01k\x00')});
  await call('readNamedKeys', {keyspace, body: Buffer.from('no keys')}, 400);
  await call('setKeyspaceAccess', {name: keyspace, body: {access: 'readwrite'}});
  await call('renameKeyspace', {name: keyspace, body: {to: 'renamed'}});
  await call('dropKeyspace', {name: 'renamed'});
}

async function commands() {
  const run = (body, more, status) =>
    call('runCommands', {keyspace: 'default', body, ...more}, status);
  const {headers} = await run(undefined, {'X-Region': 'us-east'});
  const far = await run({command: ['HGETALL', 'user:1']}, {
    'X-Region': 'tokyo', 'X-DistKV-Session': headers.get('x-distkv-session'), certificate: true});
  assert.deepEqual(far.body, {result: {name: 'Ada'}});
  const near = await run({command: ['GET', 'none']},
                         {'X-Region': 'tokyo', level: 'eventual', certificate: true});
  const certificate = JSON.parse(near.headers.get('x-distkv-certificate'));
  check(api.components.schemas.Certificate, certificate, 'X-DistKV-Certificate');
  assert.equal(certificate.region, 'asia-pac');
  await run({commands: [['SET', 'raw', {$base64: '/w=='}], ['GET', 'raw'], ['INCR', 'raw'],
                        ['HSET', 'odd', '$error', 1], ['HGETALL', 'odd'], ['COMMAND', 'INFO', 'get'],
                        ['EVAL', 'return {{err="ERR no"}}', 0]]});
  await run({command: ['GET', 'user:1']}, {level: 'strong'}, 409);
  await run({command: ['GET']}, {}, 422);
  await run({command: ['SUBSCRIBE', 'news']}, {}, 400);
  assert.deepEqual((await run({command: ['BLPOP', 'none', 0]}, {'X-DistKV-Timeout': '1s'})).body,
                   {result: null});
  // The light from Tokyo is too slow for this timeout, so the node knows that nothing happened.
  const late = await run({command: ['INCR', 'late']},
                         {'X-Region': 'tokyo', 'X-DistKV-Timeout': '50ms'}, 422);
  assert.match(late.body.detail, /the deadline cannot be met/);
}

// Returns a function like call(), in the default keyspace. It sends a session token, so that each
// answer has one.
async function inSession() {
  const {headers} = await call('runCommands', {keyspace: 'default'});
  const always = {keyspace: 'default', 'X-DistKV-Session': headers.get('x-distkv-session')};
  return async (name, given, status) => (await call(name, {...always, ...given}, status)).body;
}

async function transactions() {
  const ask = await inSession();
  await ask('runTransaction', {'Idempotency-Key': 'order:1', certificate: true});
  await ask('runTransaction', {body: {commands: [['GET', 'alice']]}, certificate: true});
  const begin = async (given) => ({txn: (await ask('beginTransaction', given, 201)).id});
  const [first, second] = [await begin({}), await begin({isolation: 'snapshot'})];
  for (const each of [first, second]) {
    await ask('runInTransaction', {...each, body: {commands: [['INCR', 'alice']]}});
  }
  await ask('commitTransaction', {...first, write_level: 'strong'}, 204);
  assert.equal((await ask('commitTransaction', second, 409)).type, '/v1/problems/conflict');
  await ask('runInTransaction', second, 404);
  const reader = await begin({read_only: true});
  assert.deepEqual(await ask('runInTransaction', reader), {result: '-4'});
  await ask('rollBackTransaction', reader, 204);
}

// It leaves one of each kind, named order:1, for reads().
async function coordination() {
  const ask = await inSession();
  const name = 'order:1';
  const {token} = await ask('acquireLock', {name});
  await ask('acquireLock', {name}, 409);
  await ask('renewLock', {name, body: {token, ttl_ms: 1000000}});
  await ask('releaseLock', {name, body: {token}}, 204);
  await ask('acquireLock', {name, body: {ttl_ms: 1000000}});
  const stock = name;
  await ask('addStock', {stock, 'Idempotency-Key': 'delivery:1'});
  await ask('reserve', {stock, id: name});
  await ask('reserve', {stock, id: 'other', body: {units: 1000}}, 409);
  await ask('reserve', {stock, id: 'other'});
  await ask('cancelReservation', {stock, id: 'other'}, 204);
  await ask('commitReservation', {stock, id: name}, 204);
  await ask('newId');
  await ask('nextNumber', {name});
  await ask('runSaga', {id: name});
  await ask('runSaga', {id: 'failing', body: {steps: [{command: ['INCR', 'user:1']}]}});
  await ask('abandonSaga', {id: 'failing'});
}

async function streams() {
  const ask = await inSession();
  const key = 'acct:1';
  const library = "#!lua name=bank\nredis.register_function('sum', " +
                  'function(sum, event) return (sum or 0) + event.data end)';
  await ask('runCommands', {body: {command: ['FUNCTION', 'LOAD', library]}});
  assert.deepEqual(await ask('appendEvents', {key, 'If-Match': '"0"'}), {version: 1});
  const events = [{id: 'other', type: 'deposited', data: '5'}];
  await ask('appendEvents', {key, 'If-Match': '"0"', body: {events}}, 412);
  assert.equal((await ask('readEvents', {key, from: 1, count: 10})).events[0].data, '100');
  assert.deepEqual(await ask('getStreamState', {key, reducer: 'sum'}), {version: 1, state: '100'});
  assert.equal((await ask('getStreamState', {key, reducer: 'sum', moment: '-10m'})).state, null);
}

// It needs the library of streams().
async function views() {
  const keyspace = 'viewed';
  await call('createKeyspace', {body: {name: keyspace, partitions: 1, journal: '1h'}});
  await call('runCommands', {keyspace, body: {command: ['MSET', 'a', '1', 'b', '2']}});
  await call('createView', {body: {name: 'sums', from: keyspace, function: 'sum', partitions: 1}});
  await call('createView', {body: {name: 'terms', from: keyspace, partitions: 1}});
  await call('createView', {body: {name: 'other', from: 'shared'}}, 400);  // It has no journal.
  for (const name of ['sums', 'terms']) {
    await until('it is built', async () =>
      (await call('getView', {name})).body.state === 'following');
  }
  const {body} = await call('queryIndex', {keyspace, name: 'terms', min: '1', max: '2', count: 1});
  assert.deepEqual(body.keys, [{key: 'a', term: '1'}]);
  await call('queryIndex', {keyspace, name: 'terms', cursor: body.cursor});
  await call('awaitView', {keyspace, name: 'sums'});
  await call('rebuildView', {name: 'sums'});
  await call('listViews');
  for (const name of ['sums', 'terms']) await call('dropView', {name});
  await call('dropKeyspace', {name: keyspace});
}

// Calls each GET, and again with the example of each of its parameters.
async function reads() {
  const inPath = {keyspace: 'default', name: 'default', key: 'user:123', region: 'us-east',
                  kind: 'lagging', file: 'page.css', uid: '1', stock: 'order:1', id: 'order:1',
                  node: 1};
  const needs = {'max_staleness': {level: 'bounded'}, 'max_versions': {level: 'bounded'},
                 'getKey limit': {history: true}};
  for (const [name, {method, path, parameters}] of operations) {
    if (method !== 'GET') continue;
    if (/counters|siblings/.test(path)) continue; // They need an active keyspace: see conflicts().
    if (path.includes('streams')) continue; // They need an event stream: see streams().
    if (/views|indexes/.test(path)) continue; // They need a view: see views().
    if (name === 'readJournalCopy') continue; // It needs a replica: see feeds().
    inPath.name = path.includes('{keyspace}') ? 'order:1' : 'default';
    const given = Object.fromEntries(parameters.filter((each) => each.in === 'path')
                                         .map((each) => [each.name, inPath[each.name]]));
    await call(name, given);
    for (const {name: key, in: place, schema} of parameters) {
      assert(place !== 'query' || schema.examples, `${name} has no example of ${key}`);
      if (schema.examples && key !== 'X-DistKV-Timeout') {
        await call(name, {...given, [key]: schema.examples[0],
                          ...needs[key], ...needs[`${name} ${key}`]});
      }
    }
  }
  const certified = {keyspace: 'default', key: 'certified', certificate: true};
  await call('putKey', {...certified, body: 'new'}, 201);
  await call('putKey', {...certified, body: 'again'}, 204);
  await call('deleteKey', certified, 204);
  await call('listRoutesAsText', {accept: 'text/html'});
  await call('getConsoleFile', {file: 'index.html'});
  await call('getConsoleFile', {file: 'page.js'});
  await call('getConsoleFile', {file: 'uPlot.LICENSE'});
}

async function users() {
  await call('runCommands', {keyspace: 'default', body: {
    command: ['ACL', 'SETUSER', 'reader', 'on', '>secret', '~*', '+get']}});
  await call('logIn', {authorization: `Basic ${btoa('reader:wrong')}`}, 401);
  const {body} = await call('logIn', {authorization: `Basic ${btoa('reader:secret')}`});
  const asReader = {keyspace: 'default', authorization: `Bearer ${body.token}`};
  await call('runCommands', {...asReader, body: {command: ['GET', 'a']}});
  await call('runCommands', {...asReader, body: {command: ['DEL', 'a']}}, 403);
  await call('logOut', {authorization: asReader.authorization}, 204);
  await call('runCommands', {...asReader, body: {command: ['GET', 'a']}}, 401);
}

async function changes() {
  await call('createKeyspace', {body: {name: 'shop', partitions: 1}});
  for (const name of [...operations.keys()].filter((each) => each.startsWith('setKeyspace'))) {
    // With the examples of other settings, such as tags, it cannot split.
    const body = name === 'setKeyspacePartitions' ? {partitions: 1} : undefined;
    await call(name, {name: 'shop', forced: true, body});
  }
  await call('noteBackup', {name: 'shop'});
  await call('addSharedSettings', {body: Buffer.from([1, 0])});
  await call('addSharedSettings', {body: Buffer.from('\x01\x01\x0aaccess:key\x00')}, 400);
  await call('dropKeyspace', {name: 'shop'});
  await call('pauseRegion', {region: 'asia-pac', keyspace: 'default'});
  await call('resumeRegion', {region: 'asia-pac', keyspace: 'default'});
  await call('compareRegions', {keyspace: 'default'});
  await call('drainNode', {node: 3});
  await call('undrainNode', {node: 3});
  await call('setHealing');
  await call('resolveOrphans');
  await call('addRegion');
  await call('revokeJoinToken', {id: (await call('inviteNode')).body.id});
  await call('closeClient', {node: 1, id: 999_999});
  await call('replaceSecrets');
  for (const name of NEVER_SUCCEED) {
    await call(name, name === 'removeNode' ? {node: 1} : {body: Buffer.from('{}')}, 400);
  }
}

async function conflicts() {
  const key = {keyspace: 'carts', key: 'colour'};
  await call('createKeyspace', {body: {name: 'carts', mode: 'active', partitions: 1}});
  await until('all regions have their copy', async () =>
    (await call('getLag')).body.keyspaces.find(({keyspace}) => keyspace === 'carts')?.regions
      .every(({state}) => state === 'following'));
  await call('getKey', {...key, 'X-Region': 'asia-pac'}, 404);
  await call('injectFault', {body: {fault: 'cut', regions: ['asia-pac']}});
  for (const region of ['us-east', 'asia-pac']) {
    await call('putKey', {...key, 'X-Region': region, body: region}, 201);
  }
  await call('injectFault', {body: {fault: 'heal'}});
  let found;
  await until('the loser is logged', async () =>
    found = (await call('listConflicts', key)).body.conflicts[0]);
  await call('restoreConflict', {body: {keyspace: 'carts', id: found.id}});
  await call('reportConflicts', {keyspace: 'carts'});
  const named = {keyspace: 'carts', name: 'seats', 'X-Region': 'us-east'};
  await call('addToCounter', {...named, body: {amount: 10}});
  await call('sellFromCounter', {...named, body: {amount: 1}});
  await call('getCounter', named);
  await call('setKeyspaceMerge', {name: 'carts', body: {merge: 'siblings'}});
  const {context} = (await call('getSiblings', named)).body;
  await call('putSibling', {...named, body: {value: 'tea', context}});
  await call('setKeyspaceRegions',
             {name: 'carts', forced: true, body: {regions: ['us-east', 'eu-west']}});
  await call('releaseFrozen', {region: 'asia-pac'});
}

// Answers have other members when a region is dead. Only consent lets a failover lose writes.
async function disaster() {
  const scope = {region: 'asia-pac', keyspace: 'risky'};
  await call('createKeyspace', {body: {name: 'risky', partitions: 1, home: 'asia-pac',
                                       acknowledge: 'async', failover: 'manual'}});
  await until('the other regions follow', async () =>
    (await call('getLag')).body.keyspaces.find((each) => each.keyspace === 'risky')
        .regions.every((each) => each.state === 'following'));
  await call('injectFault', {body: {fault: 'kill', regions: ['asia-pac']}});
  await until('the home is silent', async () =>
    (await call('planFailover', scope)).body.keyspaces[0].way === 'forced');
  assert.equal((await call('runFailover', scope, 409)).body.type, '/v1/problems/lowers-protection');
  await call('runFailover', {...scope, forced: true});
  await Promise.all(['getCluster', 'getDebugInfo', 'getLag', 'getStats', 'getTraffic',
                     'listFailovers', 'listFaults', 'listKeyspaces', 'listPending', 'listRegions']
    .map((name) => call(name)));
}

async function scenarios() {
  assert.equal((await call('startScenario')).body.run.state, 'running');
  await call('startScenario', {}, 409);
  assert.equal((await call('stopScenario')).body.run.state, 'stopped');
}

async function main() {
  await load();
  for (const part of [keys, feeds, imports, commands, transactions, coordination, streams, views,
                      users, reads, changes, conflicts, scenarios, disaster]) {
    await part();
    console.log(`ok: the answers fit their schemas: ${part.name}`);
  }
  assert.deepEqual([...unseen], [], 'these are described, but were never seen');
  console.log(`ok: all ${operations.size} operations were called`);
}

main();
