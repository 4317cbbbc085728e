// A keyspace as a tree of prefixes, and its largest keys. No node keeps either, so both read the
// names of keys with SCAN, and only a bounded number of them.
import {run} from './api.js';
import {h} from './dom.js';
import {badge, data, empty, hint, meter, table} from './parts.js';
import {linkWith} from './route.js';
import {count, number, size, textOf} from './words.js';

const batchLength = 1000; // A request has no more commands.
const keysAtFirst = 2000;
const keysMax = 200_000;
const rowsMax = 100;

export const keysWanted = (params) => Math.min(keysMax, Number(params.most) || keysAtFirst);

// Returns the keys that fit, among about the first `most` that SCAN looks at.
async function someKeys(keyspace, match, most, options) {
  const keys = new Map(); // SCAN may repeat one.
  let cursor = '0';
  for (let looked = 0; looked < most * 10 && keys.size < most; looked += batchLength) {
    const [[next, found]] =
        await run(keyspace, [['SCAN', cursor, 'MATCH', match, 'COUNT', batchLength]], options);
    found.forEach((key) => keys.set(JSON.stringify(key), key));
    cursor = next;
    if (cursor === '0') {
      break;
    }
  }
  return {keys: [...keys.values()], isWhole: cursor === '0'};
}

export async function readTree(keyspace, params, options) {
  const prefix = params.prefix ?? '';
  const match = `${prefix.replace(/[*?[\]\\]/g, '\\$&')}*`;
  const {keys, isWhole} = await someKeys(keyspace, match, keysWanted(params), options);
  const folderOf = (key) => (key.$base64 ? '' : /^[^:/]*[:/]/.exec(key.slice(prefix.length))?.[0]);
  const folders = Map.groupBy(keys, (key) => folderOf(key) ?? '');
  const leaves = (folders.get('') ?? []).map((key) => ({key, text: textOf(key)}))
      .sort((one, other) => one.text.localeCompare(other.text, 'en', {numeric: true}));
  folders.delete('');
  const branches = [...folders]
      .map(([name, inside]) => ({text: prefix + name, keys: inside.length}))
      .sort((one, other) => other.keys - one.keys || one.text.localeCompare(other.text));
  return {rows: [...branches, ...leaves], seen: keys.length, isWhole};
}

export async function readLargest(keyspace, params, options) {
  const {keys, isWhole} =
      await someKeys(keyspace, params.match ?? '*', keysWanted(params), options);
  const sized = [];
  for (let from = 0; from < keys.length; from += batchLength / 2) {
    const some = keys.slice(from, from + batchLength / 2);
    const sizes = await run(keyspace, some.map((key) => ['MEMORY', 'USAGE', key]));
    sized.push(...some.map((key, i) => ({key, text: textOf(key), bytes: sizes[i]})));
  }
  const rows = sized.filter(({bytes}) => bytes !== null)
      .sort((one, other) => other.bytes - one.bytes);
  return {rows, seen: keys.length, isWhole};
}

// Says how much was read, so that a part is never taken for the whole.
const extent = ({rows, seen, isWhole}, params) => hint(
    isWhole ? `All ${count(seen, 'key')} were read. ` : `Only ${count(seen, 'key')} were read. `,
    rows.length > rowsMax && `These are the first ${rowsMax} of ${number(rows.length)} rows. `,
    !isWhole && keysWanted(params) < keysMax &&
        h('a', {id: 'more', href: linkWith({most: 10 * keysWanted(params)})},
          'Read ten times as many'));

const nothing = () => empty('No key was found.', 'Run a command to make one:', 'SET user:1 Ada');

export function tree(found, params, openerOf) {
  const steps = (params.prefix ?? '').match(/[^:/]*[:/]/g) ?? [];
  const into = (prefix) => linkWith({prefix, most: null});
  return [
    h('p', {id: 'path'}, h('a', {href: into(null)}, 'All keys'), steps.map((step, i) =>
      [' › ', h('a', {href: into(steps.slice(0, i + 1).join(''))}, data(step))])),
    found.rows.length === 0 ? nothing() : table([
      ['Prefix or key', (row) =>
        (row.keys ? h('a.opener', {href: into(row.text)}, '▸ ', data(row.text)) : openerOf(row))],
      ['Keys', ({keys}) => keys && badge(`${number(keys)}${found.isWhole ? '' : '+'}`), 'number'],
    ], found.rows.slice(0, rowsMax), ({text, keys}) => ({key: `${Boolean(keys)} ${text}`})),
    extent(found, params),
  ];
}

export const largest = (found, params, openerOf) => [
  found.rows.length === 0 ? nothing() : table([
    ['Key', openerOf],
    ['Estimated size', ({bytes}) => [size(bytes), meter(bytes / found.rows[0].bytes)], 'number'],
  ], found.rows.slice(0, rowsMax), ({text}) => ({key: text})),
  extent(found, params),
];
