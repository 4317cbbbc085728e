// The view "Keys": finds keys by a pattern, a prefix or their size, opens one, and runs commands.
import {run} from './api.js';
import {withKeyspaces} from './cluster.js';
import {h} from './dom.js';
import {afterWrite, write} from './edit.js';
import {keyDetails} from './key.js';
import {live} from './live.js';
import {badge, card, chosenOf, data, empty, form, input, keyspaceChooser, loaded, opener, table,
  tabs} from './parts.js';
import {go, linkTo, linkWith} from './route.js';
import {keysWanted, largest, readLargest, readTree, tree} from './survey.js';
import {shortened, textOf} from './words.js';

const pageLength = 100;
const scansMax = 20; // For one page. A rare pattern must not read a whole large keyspace unasked.
let last = null; // The latest command: {keyspace, line, result}.

async function scan(keyspace, {match = '*', from = '0'}, options) {
  const keys = [];
  let cursor = from;
  for (let scans = 0; scans < scansMax && keys.length < pageLength; scans++) {
    const [[next, found]] =
        await run(keyspace, [['SCAN', cursor, 'MATCH', match, 'COUNT', pageLength]], options);
    keys.push(...found);
    cursor = next;
    if (cursor === '0') {
      break;
    }
  }
  const types = keys.length ? await run(keyspace, keys.map((key) => ['TYPE', key]), options) : [];
  const rows = keys.map((key, i) => ({key, text: textOf(key), type: types[i]}))
      .sort((one, other) => one.text.localeCompare(other.text, 'en', {numeric: true}));
  return {rows, next: cursor === '0' ? null : cursor};
}

function openerFor(params, {key, text}) {
  const named = key.$base64 ? {key64: key.$base64} : {key};
  return opener(linkWith({key: null, key64: null, at: null, also: null, ...named}),
                named.key === params.key && named.key64 === params.key64, data(text));
}

function list({rows, next}, params, openerOf) {
  return [
    rows.length > 0 ? table([['Key', openerOf], ['Type', ({type}) => badge(type), 'number']], rows,
                            ({text}) => ({key: text}))
    : params.match || params.from ? empty(next ? 'No key fits so far.' : 'No key fits.',
                                          'In a pattern, * stands for any text: user:*')
    : empty('This keyspace has no keys.', 'Run a command to make one:', 'HSET user:1 name Ada'),
    h('div.buttons',
      params.from && h('a', {href: linkWith({from: null})}, 'First page'),
      next && h('a', {id: 'next', href: linkWith({from: next})}, 'Next page')),
  ];
}

// Splits at spaces. Quotes hold a word together.
function wordsOf(line) {
  const word = /"([^"]*)"|'([^']*)'|([^\s"']\S*)/g;
  if (line.replace(word, '').trim() !== '') {
    throw new Error('A quote is not closed; write SET key "two words".');
  }
  return [...line.matchAll(word)].map(([, double, single, bare]) => double ?? single ?? bare);
}

async function runLine(keyspace, line) {
  last = null;
  last = {keyspace, line, result: await write(keyspace, wordsOf(line))};
}

// Each way to browse: what reads the keys, and what shows them.
const ways = {list: [scan, list], tree: [readTree, tree], largest: [readLargest, largest]};

export const keysView = (params) => withKeyspaces((keyspaces) => {
  const keyspace = chosenOf(keyspaces, params);
  const {name} = keyspace;
  const by = Object.hasOwn(ways, params.by) ? params.by : 'list';
  const [read, show] = ways[by];
  const page = live(
      JSON.stringify([by, name, params.match, params.from, params.prefix, keysWanted(params)]),
      {everyS: Infinity, load: () => read(name, params, afterWrite())});
  const key = params.key64 ? {$base64: params.key64} : params.key;
  return h('div.split',
      card('keys', ['Browse', tabs('by', Object.keys(ways).map((way) => [way]))],
           form(({match}) => go(linkTo('keys', {keyspace: name, match, by: params.by})),
                keyspaceChooser('keys', keyspaces, keyspace),
                by !== 'tree' && [
                  input('Pattern', 'match', {value: params.match ?? '', placeholder: 'user:*'}),
                  h('button', 'Find')]),
           loaded(page, (found) => show(found, params, (row) => openerFor(params, row)))),
      h('div.stack',
        card('command', `Run a command in ${name}`,
             form(({line}) => runLine(name, line),
                  input('Command', 'line', {required: true, placeholder: 'HSET user:1 name Ada'}),
                  h('button', 'Run')),
             last?.keyspace === name &&
                 h('pre', {role: 'status'}, shortened(textOf(last.result), 4000))),
        key ? keyDetails(keyspace, key, params) : card('unopened', 'Key',
            empty('Choose a key.', 'You can change its value, and see its earlier versions ' +
                  'and who wrote it after what.'))));
});
