// The view "Conflicts": the values that lost to concurrent writes in an active keyspace.
import {isConfirmed} from './actions.js';
import {ask, query} from './api.js';
import {withKeyspaces} from './cluster.js';
import {h} from './dom.js';
import {live} from './live.js';
import {badge, button, card, chosenOf, data, empty, hint, keyLink, keyspaceChooser, loaded, moment,
  select, table, unanswered} from './parts.js';
import {go, linkWith} from './route.js';
import {textOr} from './words.js';

const restored = new Set();
const text = (bytes) => textOr(bytes.text, bytes.base64);

async function restore(keyspace, id) {
  const send = (force) => ask('/v1/conflicts/restore', {json: {keyspace, id, force}});
  try {
    await send(false);
  } catch (error) {
    if (!error.message.includes('FORCE')) {
      throw error;
    }
    if (!await isConfirmed('The winner has changed since. Overwrite it?', 'Overwrite')) {
      return null;
    }
    await send(true);
  }
  restored.add(id);
  return 'Restored. The loser is now the newest write.';
}

const side = ({type, value, region, time}) => [
  type === 'none' ? badge('removed') : text(value) ? data(text(value)) : badge(type),
  hint(`${region}, `, moment(time)),
];

const losers = (keyspace, conflicts) => (conflicts.length === 0
  ? empty('No value has lost.', 'A conflict needs two regions that write the same key before ' +
          'either has heard of the other. On a planet of distkv dev:',
          'distkv planet cut asia-pac',
          `distkv cli --keyspace ${keyspace} --region us-east set colour red`,
          `distkv cli --keyspace ${keyspace} --region asia-pac set colour blue`,
          'distkv planet heal')
  : table([
    ['Key', ({key, element}) =>
      [keyLink(keyspace, key.text, key.base64), text(element) && hint(data(text(element)))]],
    ['Lost', ({loser}) => side(loser)],
    ['Won', ({winner}) => side(winner)],
    ['Rule', ({rule}) => badge(rule)],
    // A request that ran twice has lost no value.
    ['', ({id, rule}) => (restored.has(id) ? badge('restored', 'good')
      : rule !== 'ran-twice' && button('Restore the loser', () => restore(keyspace, id))), 'actions'],
  ], conflicts.toReversed(), ({id}) => ({key: id})));

const merged = (keyspace, keys) => (keys.length === 0
  ? hint('No key has diverged. Sums and unions show here too, although they lose nothing.')
  : table([
    ['Key', ({key}) => keyLink(keyspace, key.text, key.base64)],
    ['Merged by', ({rule}) => badge(rule)],
    ['Written in', ({regions}) => regions.join(', ')],
    ['Since', ({since}) => moment(since)],
    ['Losers', (row) => row.losers, 'number'],
  ], keys));

export const conflictsView = (params) => withKeyspaces((keyspaces) => {
  const active = keyspaces.filter(({mode}) => mode === 'active');
  const chosen = chosenOf(active, params);
  if (!chosen) {
    return card('conflicts', 'Values that lost', empty('No keyspace is active.',
        'Only active keyspaces have conflicts, because all their regions take writes.',
        'distkv keyspace create carts mode=active'));
  }
  const {within = '1h', from} = params;
  const asked = {keyspace: chosen.name, since: `-${within}`};
  const tools = h('div.buttons.tools',
      select('In the last', 'within', ['1m', '1h', '24h', '7d'], {
        value: within, onchange: ({target}) => go(linkWith({within: target.value, from: null})),
      }),
      keyspaceChooser('conflicts', active, chosen));
  return [
    card('conflicts', ['Values that lost', tools],
         loaded(live(`/v1/conflicts${query({...asked, from})}`, {everyS: 3}), (list) => [
           unanswered('region', list.unanswered),
           losers(chosen.name, list.conflicts),
           h('div.buttons',
             from && h('a', {href: linkWith({from: null})}, 'Oldest conflicts'),
             list.next && h('a', {href: linkWith({from: list.next})}, 'Later conflicts')),
         ])),
    card('merged', 'Keys that diverged',
         loaded(live(`/v1/conflicts/report${query(asked)}`, {everyS: 3}), (report) => [
           merged(chosen.name, report.keys),
           report.next && hint('There are more; distkv conflicts report lists all.'),
         ])),
  ];
});
