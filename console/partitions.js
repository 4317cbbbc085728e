// The view "Partitions": which node leads each partition of a keyspace, and how busy it is.
import {query, run} from './api.js';
import {regionNames, status, withKeyspaces} from './cluster.js';
import {h} from './dom.js';
import {live} from './live.js';
import {card, chosenOf, empty, facts, hint, keyLink, keyspaceChooser, loaded, meter, opener, select,
  table, unanswered} from './parts.js';
import {go, linkWith} from './route.js';
import {count, number} from './words.js';

const hotKeysMax = 15;
const warmRate = 200; // Requests a second. The scale reaches at least so far, so idle looks idle.

const rateOf = (spot) => (spot ? spot.reads_per_s + spot.writes_per_s : 0);

// CLUSTER SHARDS names a node by its number, in hexadecimal.
async function partitionsOf(keyspace, region) {
  const [shards] = await run(keyspace, [['CLUSTER', 'SHARDS']], {region});
  return shards.map(({slots: [first, last], nodes}) => {
    const members = nodes.map((node) =>
        ({node: parseInt(node.id, 16), region: node['availability-zone'], role: node.role}));
    return {first, last, members, leader: members.find(({role}) => role === 'master')};
  });
}

function tile({first, leader, heat}, most, params) {
  const share = rateOf(heat) / most;
  const led = leader ? `led by node ${leader.node}` : 'no leader';
  return h('li', {class: leader ? share > 0.6 && 'hot' : 'leaderless',
                  style: {'--heat': `${Math.round(100 * share)}%`},
                  title: `From slot ${first}: ${led}, ${number(rateOf(heat))} requests/s`},
           opener(linkWith({slot: String(first)}), params.slot === String(first),
                  h('small', first), h('strong', leader ? `n${leader.node}` : 'none')));
}

const details = ({first, last, members, leader, heat}) => facts([
  ['Slots', `${first} to ${last}`],
  ['Leader', leader ? `node ${leader.node} in ${leader.region}` : 'none'],
  ['Replicas on nodes', members.map(({node}) => node).join(', ')],
  ['Reads/s', number(heat?.reads_per_s ?? 0)],
  ['Writes/s', number(heat?.writes_per_s ?? 0)],
]);

function leaders(partitions) {
  const rows = (status().data?.nodes ?? []).map((node) => {
    const led = partitions.filter(({leader}) => leader?.node === node.node);
    const held = partitions.filter(({members}) => members.some((each) => each.node === node.node));
    return {...node, led: led.length, held: held.length,
            rate: led.reduce((sum, {heat}) => sum + rateOf(heat), 0)};
  }).filter(({held}) => held > 0);
  return card('leaders', 'Leaders by node', table([
    ['Node', ({node, up}) => `node ${node}${up ? '' : ', unreachable'}`, 'name'],
    ['Region', ({region}) => region, 'name'],
    ['Replicas', ({held}) => held, 'number'],
    ['Leads', ({led}) => [led, meter(led / partitions.length)], 'number'],
    ['Requests/s', ({rate}) => number(rate), 'number'],
  ], rows));
}

const hotKeys = (source) => card('hot', 'Hot keys', loaded(source, (hot) => [
  unanswered('node', hot.unanswered),
  hot.keys.length === 0
    ? empty('No key is hot.', 'A key shows here once it has about 50 requests a second.')
    : table([
      ['Key', (spot) => keyLink(spot.keyspace, spot.key, spot.key_base64)],
      ['Reads/s', (spot) => number(spot.reads_per_s), 'number'],
      ['Writes/s', (spot) => number(spot.writes_per_s), 'number'],
    ], hot.keys.slice(0, hotKeysMax)),
]));

export const partitionsView = (params) => withKeyspaces((keyspaces) => {
  const keyspace = chosenOf(keyspaces, params);
  // Each region of an active keyspace has leaders of its own.
  const region = keyspace.mode === 'active' ? params.region ?? regionNames()[0] : undefined;
  const shards = live(`shards ${keyspace.name} ${region}`,
                      {everyS: 2, load: () => partitionsOf(keyspace.name, region)});
  const limit = Math.max(keyspace.partitions, hotKeysMax);
  const hot = live(`/v1/hot${query({keyspace: keyspace.name, limit})}`, {everyS: 2});
  const partitions = (shards.data ?? []).map((partition) => ({...partition,
    heat: hot.data?.partitions.find((spot) => spot.first_slot === partition.first)}));
  const most = Math.max(warmRate, ...partitions.map(({heat}) => rateOf(heat)));
  return [
    card('partitions', [count(keyspace.partitions, 'partition'), h('div.buttons.tools',
        region && select('Asked in', 'region', keyspace.regions,
            {value: region, onchange: ({target}) => go(linkWith({region: target.value}))}),
        keyspaceChooser('partitions', keyspaces, keyspace))],
         loaded(shards, () => h('ol.tiles', partitions.map((each) => tile(each, most, params)))),
         hint('A tile has the first slot of a partition, and the node that leads it. ',
              'Its colour is the heat, from 0 ',
              h('span.scale'), ` ${number(most)} requests/s, estimated from a sample.`),
         partitions.filter(({first}) => String(first) === params.slot).map(details)),
    h('div.pair', shards.data && leaders(partitions), hotKeys(hot)),
  ];
});
