// Uses the client that oazapfts generates from /openapi.json. tests/system/openapi.py compiles it.
import {HttpError, ok} from '@oazapfts/runtime';
import * as distkv from './distkv.js';

function expect(what: string, found: unknown, wanted: unknown) {
  if (JSON.stringify(found) !== JSON.stringify(wanted)) {
    throw new Error(`${what}: ${JSON.stringify(found)}`);
  }
  console.log(`ok: the generated client: ${what}`);
}

export async function main(url: string) {
  distkv.defaults.baseUrl = url;

  await ok(distkv.createKeyspace({name: 'app', partitions: 2, regions: ['us-east', 'eu-west']}));
  const keyspace: distkv.KeyspaceDetails = await ok(distkv.getKeyspace('app'));
  expect('a keyspace', [keyspace.home, keyspace.partitions], ['us-east', 2]);

  const put = await distkv.putKey('app', 'a/b', new Blob(['hello']), {ttl: 60});
  const session = put.headers.get('X-DistKV-Session') ?? undefined;
  const value = await ok(distkv.getKey('app', 'a/b', {xRegion: 'eu-west', xDistKvSession: session}));
  expect('a key, read in another region', [put.status, value], [201, 'hello']);
  const page = await ok(distkv.listKeys('app', {level: 'strong'}));
  expect('a page of keys', page.keys.map((each) => each.key), ['a/b']);

  const {results} = await ok(distkv.runCommands('app', {
    commands: [['ZADD', 'ranks', 1.5, {$base64: '/w=='}], ['ZPOPMAX', 'ranks']],
    atomic: true,
  }));
  expect('a transaction', results, [{result: 1}, {result: [{$base64: '/w=='}, 1.5]}]);

  const wrongType: distkv.ProblemType = '/v1/problems/wrong-type';
  const problem = await ok(distkv.runCommands('app', {command: ['LPOP', 'a/b']}))
      .catch((error: HttpError) => (error.data as distkv.Problem).type);
  expect('a problem', problem, wrongType);
}

// Never called: the compiler must refuse each line.
export async function mistakes() {
  // @ts-expect-error: there is no such level.
  distkv.read('a', {level: 'weak'});
  // @ts-expect-error: a keyspace needs a name.
  distkv.createKeyspace({partitions: 2});
  // @ts-expect-error: a command is a list.
  distkv.runCommands('app', {command: 'GET a'});
  // @ts-expect-error: a node has no such member.
  (await ok(distkv.getCluster())).nodes[0].colour;
}
