// The view "Keyspaces": their mode, their protection, and what a failover would lose.
import {isConfirmed} from './actions.js';
import {ask, query, url} from './api.js';
import {toneOf, withKeyspaces} from './cluster.js';
import {h, redraw} from './dom.js';
import {live} from './live.js';
import {badge, button, card, facts, form, hint, input, loaded, opener, select, table}
  from './parts.js';
import {go, linkTo} from './route.js';
import {count, number, size, span} from './words.js';

const settings = ['acknowledge', 'standby', 'failover', 'failback', 'orphans', 'merge',
  'replication', 'on_partition', 'atomic', 'commit_wait', 'history', 'journal', 'audit', 'access',
  'allow', 'tags', 'sun', 'maxmemory', 'maxmemory-policy', 'idempotency'];

function protectionOf({mode, protection, standbys}) {
  return !protection ? mode === 'active' && badge('each region by itself')
    : [badge(protection, toneOf(protection)),
       standbys.length > 0 && hint(`standby ${standbys.join(' and ')}`)];
}

// The recovery point objective: the acknowledged writes that the loss of the home would take along.
function rpoOf(keyspace) {
  const {protection, rpo_ms: ms, rpo_writes: writes, rpo_cut_off_ms: cutOffMs} = keyspace;
  if (!protection || protection === 'one region') {
    return hint(protection ? 'no other region has a replica' : 'what a region has not sent yet');
  }
  return [
    h('strong', ms === 0 ? 'nothing' : span(ms)), ms > 0 && writes !== null &&
        `, ${count(writes, 'write')}`,
    // A home that is cut off acknowledges writes until its permission ends.
    cutOffMs > 0 && hint(`up to ${span(cutOffMs)} if the home is cut off`),
  ];
}

const list = (keyspaces, params) => table([
  ['Name', ({name, state, splitting}) => [
    opener(linkTo('keyspaces', {name}), name === params.name, name),
    state !== 'active' && badge(state, 'warn'), splitting && badge('splitting', 'warn')], 'name'],
  ['Mode', ({mode, changing}) => [mode, changing > 0 && badge('changing', 'warn')]],
  ['Home', ({home, moving}) => [home ?? 'every region', moving > 0 && badge('moving', 'warn')],
   'name'],
  ['Regions', ({regions}) => (regions.length > 4 ? regions.length : regions.join(', '))],
  ['Level', ({level}) => level],
  ['Protection', protectionOf],
  ['A failover loses (RPO)', rpoOf],
], keyspaces, ({name}) => ({'key': name, 'data-name': name}));

async function moveHome(name, home) {
  if (await isConfirmed(`Move the home of ${name} to ${home}? Writes pause briefly.`, 'Move')) {
    await ask(url`/v1/keyspaces/${name}/home`, {method: 'PUT', json: {home}});
    return `The home of ${name} moves to ${home}.`;
  }
}

const askAgainAfterMs = 500;
const verdictTones = {'equal': 'good', 'differ': 'bad', 'not compared': 'warn'};
const comparisons = new Map(); // The last answer for each keyspace.

// Each question begins some more partitions. After an error no earlier verdict stays.
async function compare(keyspace) {
  try {
    for (let since; ; await new Promise((done) => setTimeout(done, askAgainAfterMs))) {
      const answer =
          await ask(`/v1/comparisons${query({keyspace, since_us: since})}`, {method: 'POST'});
      comparisons.set(keyspace, answer);
      redraw();
      if (answer.verdict !== 'comparing') {
        return;
      }
      since = answer.since_us;
    }
  } catch (error) {
    comparisons.delete(keyspace);
    throw error;
  }
}

function comparison(name) {
  const last = comparisons.get(name);
  return h('div', {id: 'comparison'},
      h('div.buttons', button('Compare the regions', () => compare(name))),
      last && [
        table([
          ['Keyspace', ({keyspace}) => keyspace, 'name'],
          ['Partitions', ({partitions}) => number(partitions), 'number'],
          ['Verdict', ({verdict}) => badge(verdict, verdictTones[verdict])],
          ['Regions', ({detail}) => detail],
        ], last.findings),
        hint(`Asked at ${new Date(last.since_us / 1000).toLocaleString()}.`),
      ]);
}

function details(keyspace) {
  const {name, home, regions, mode} = keyspace;
  const {data: sizes, error} = live(url`/v1/keyspaces/${name}`, {everyS: 5});
  const copies = (lag) => lag.keyspaces.find((each) => each.keyspace === name)?.regions ?? [];
  return h('section.card.opened', {id: 'keyspace', key: name},
      h('div.title', h('h2', name),
        h('a', {href: linkTo('keys', {keyspace: name})}, 'Keys'),
        h('a', {href: linkTo('partitions', {keyspace: name})}, 'Partitions')),
      error && h('p.error', error.message),
      facts([
        ['keys', sizes ? number(sizes.keys) : '…'],
        ['size', !sizes ? '…' : sizes.bytes === null ? 'unknown' : size(sizes.bytes)],
        ['partitions', keyspace.partitions + (keyspace.growth ? ` (${keyspace.growth})` : '')],
        ...(keyspace.splitting ? [['splitting', keyspace.splitting]] : []),
        ...(keyspace.no_split ? [['no split, because', keyspace.no_split]] : []),
        ...(keyspace.database ? [['database', keyspace.database]] : []),
        ...settings.map((setting) => [setting, String(keyspace[setting])]),
      ]),
      loaded(live('/v1/lag'), (lag) => copies(lag).length > 0 && table([
        ['Copy in', (copy) => copy.region, 'name'],
        ['State', ({state}) => badge(state, state === 'following' ? 'good' : 'warn')],
        ['Lag', (copy) => span(copy.age_ms), 'number'],
        ['Entries behind', (copy) => number(copy.behind), 'number'],
      ], copies(lag))),
      comparison(name),
      mode !== 'active' && regions.length > 1 && form((values) => moveHome(name, values.home),
          select('New home', 'home', regions.filter((region) => region !== home)),
          h('button', 'Move the home')));
}

async function create({name, mode, partitions}) {
  // Without a number the keyspace grows by itself, if its mode allows that.
  await ask('/v1/keyspaces', {json: {name, mode, partitions: Number(partitions) || undefined}});
  go(linkTo('keyspaces', {name}));
}

export const keyspacesView = (params) => [
  withKeyspaces((keyspaces) => [
    card('keyspaces', count(keyspaces.length, 'keyspace'), list(keyspaces, params)),
    keyspaces.filter(({name}) => name === params.name).map(details),
  ]),
  card('create', 'New keyspace',
       form(create,
            input('Name', 'name', {required: true}),
            select('Mode', 'mode', ['primary', 'active', 'global']),
            select('Partitions', 'partitions', ['as needed', 1, 4, 16, 64]),
            h('button', 'Create')),
       hint('Primary: one home region takes the writes. Active: every region writes, and values ' +
            'merge. Global: a majority of regions decides each write.')),
];
