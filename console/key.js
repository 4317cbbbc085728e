// One key: its value in any type, its earlier versions, and its causal trace.
import {ask, run, url} from './api.js';
import {h} from './dom.js';
import {editorOf} from './edit.js';
import {isJson, jsonBlock} from './json.js';
import {live} from './live.js';
import {badge, card, data, empty, facts, form, hint, input, loaded, moment, opener, table}
  from './parts.js';
import {go, linkWith} from './route.js';
import {count, hexOf, size, span, textOf, textOr} from './words.js';

const elementsMax = 100;
const bytesMax = 16_384;

const pairsOf = (flat) => flat.flatMap((each, i) => (i % 2 ? [] : [[each, flat[i + 1]]]));
const sorted = (rows) => rows.toSorted(([one], [other]) =>
    textOf(one).localeCompare(textOf(other), 'en', {numeric: true}));
const fieldsOf = (flat) => pairsOf(flat).map((pair) => pair.map(textOf).join('=')).join('  ');

// For each type: the commands that count and read its elements, the columns, and the rows.
const collections = {
  'hash': (key) => [['HLEN', key], ['HSCAN', key, 0, 'COUNT', elementsMax],
                    ['Field', 'Value'], ([, flat]) => sorted(pairsOf(flat))],
  'set': (key) => [['SCARD', key], ['SSCAN', key, 0, 'COUNT', elementsMax],
                   ['Member'], ([, members]) => sorted(members.map((member) => [member]))],
  'zset': (key) => [['ZCARD', key], ['ZRANGE', key, 0, elementsMax - 1, 'WITHSCORES'],
                    ['Member', 'Score'], (pairs) => pairs],
  'list': (key) => [['LLEN', key], ['LRANGE', key, 0, elementsMax - 1],
                    ['Index', 'Item'], (items) => items.map((item, i) => [i, item])],
  'stream': (key) => [['XLEN', key], ['XREVRANGE', key, '+', '-', 'COUNT', elementsMax],
                      ['Id', 'Fields'], (all) => all.map(([id, flat]) => [id, fieldsOf(flat)])],
  'remove-wins-set': (key) => [['RWSET', 'CARD', key], ['RWSET', 'MEMBERS', key],
                               ['Member'], (members) => members.map((member) => [member])],
};

// TYPE also says "string" for a HyperLogLog, and for a key with siblings. Only a read tells.
async function readString(read, key) {
  try {
    const [length, start] = await read(['STRLEN', key], ['GETRANGE', key, 0, bytesMax - 1]);
    const text = textOf(start);
    const [members] = text.startsWith('HYLL') ? await read(['PFCOUNT', key]).catch(() => []) : [];
    if (members !== undefined) {
      return {type: 'HyperLogLog', text: `about ${count(members, 'distinct member')}`};
    }
    return {size: size(length), text, whole: length > bytesMax ? undefined : start,
            note: length > bytesMax && `The first ${size(bytesMax)} are shown.`};
  } catch (error) {
    if (error.message.startsWith('SIBLINGS')) {
      const [{values, context}] = await read(['SIBLINGS', 'GET', key]);
      return {size: count(values.length, 'sibling'), columns: ['Concurrent value'], context,
              rows: values.map((value) => [value])};
    }
    throw error;
  }
}

async function readValue(keyspace, key, at) {
  const read = (...commands) =>
      run(keyspace, commands.map((command) => (at ? ['ASOF', at, ...command] : command)));
  const [type, ttlMs] = await read(['TYPE', key], ['PTTL', key]);
  if (type === 'string') {
    return {type, ttlMs, ...await readString(read, key)};
  }
  if (!collections[type]) {
    return {type, ttlMs, text: type === 'flag' ? 'enabled' : ''}; // A disabled flag has no key.
  }
  const [counting, reading, columns, rowsOf] = collections[type](key);
  const [length, elements] = await read(counting, reading);
  const rows = rowsOf(elements).slice(0, elementsMax);
  return {type, ttlMs, size: count(length, 'element'), columns, rows,
          note: rows.length < length && `${rows.length} of them are shown.`};
}

function cell(element) {
  const text = textOf(element);
  return text.length <= bytesMax && isJson(text) ? jsonBlock(text) : data(text);
}

// A version of the past has no editor.
const value = ({type, ttlMs, size: amount, text, columns, rows, note}, editor) => (type === 'none'
  ? empty('The key does not exist.', 'It was never written, was deleted, or has expired.')
  : [facts([['Type', isJson(text) ? 'string of JSON' : type], amount && ['Size', amount],
            ['Expires', ttlMs < 0 ? 'never' : `in ${span(ttlMs)}`]]),
     rows ? table([...columns.map((name, i) => [name, (row) => cell(row[i])]),
                   ...editor?.columns ?? []], rows)
          : isJson(text) ? jsonBlock(text) : h('pre', text),
     note && hint(note), editor?.forms]);

function history(keyspace, key, params) {
  if (keyspace.mode === 'active') {
    return hint('An active keyspace keeps no versions. ',
                h('a', {href: `#conflicts?keyspace=${keyspace.name}`}, 'Its conflicts'),
                ' have the values that lost.');
  }
  const name = key.$base64 ? atob(key.$base64).replace(/[^]/g, (each) => `%${hexOf(each)}`)
                           : encodeURIComponent(key);
  const path = `${url`/v1/kv/${keyspace.name}`}/${name}?history=true&limit=20`;
  return loaded(live(path, {everyS: 5}), ({versions = [], next}) => [
    versions.length > 0 && table([
      ['Written', ({time}) => opener(linkWith({at: time}), time === params.at, moment(time))],
      ['Value', (version) => (version.gone ? badge('deleted')
        : (version.value ?? version.value_base64) === undefined ? badge(version.type)
        : data(textOr(version.value, version.value_base64)))],
    ], versions, ({time}) => ({key: time})),
    hint(next && 'These are the latest 20. ', 'Choose a version to see the key as it was. ',
         `The keyspace has history=${keyspace.history}.`),
  ]);
}

const causesOf = (write) => [
  [...write.causes.map((cause) => `#${cause}`), ...write.other_cause ? ['another key'] : []]
      .join(', '),
  write.concurrent && badge('concurrent', 'info'),
  write.before_its_cause && badge('before its cause', 'bad'),
];

function trace(keyspace, key, params) {
  if (key.$base64) {
    return hint('Only keys that are text can be traced here.');
  }
  const json = {keys: [key, ...params.also?.split(/\s+/) ?? []], limit: 30};
  // A trace reads the journal, so it is not repeated unasked.
  const source = live(JSON.stringify(['trace', keyspace, json]),
                      {everyS: Infinity, load: () => ask(url`/v1/traces/${keyspace}`, {json})});
  return [
    form(({also}) => go(linkWith({also: also.trim()})),
         input('Together with these keys', 'also',
               {value: params.also ?? '', placeholder: 'order:1 stock:tea'}),
         h('button', 'Trace')),
    loaded(source, ({writes, notes}) => [
      writes.length === 0 ? hint('No write of the last hour is known.') : table([
        ['Write', (write) => [`#${write.number} `, moment(write.time)], 'name'],
        ['Change', ({changes}) => changes.map((change) =>
          h('div', data(change.key), ' ', badge(change.event), ' ', data(change.value)))],
        ['Client', (write) => [write.client, hint(
            [...new Set([write.client_region, write.home])].filter(Boolean).join(' → '))]],
        ['After', causesOf],
      ], writes),
      notes.map((note) => hint(note)),
    ]),
  ];
}

export function keyDetails(keyspace, key, params) {
  const {name} = keyspace;
  const source = live(JSON.stringify(['value', name, key, params.at]),
                      {everyS: 2, load: () => readValue(name, key, params.at)});
  const editor = !params.at && source.data && source.data.type !== 'none'
    ? editorOf(name, key, source.data) : null;
  return h('div.stack.opened',
      card('value', [data(textOf(key)), params.at && [
        badge(['as of ', moment(params.at)], 'warn'),
        h('a', {href: linkWith({at: null})}, 'Back to now')], editor?.tools],
           loaded(source, (found) => value(found, editor))),
      card('history', 'History', history(keyspace, key, params)),
      card('trace', 'Causal trace', trace(name, key, params)));
}
