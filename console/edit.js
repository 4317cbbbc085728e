// Changes a key from the view "Keys": its value, its elements, and its lifetime.
import {isConfirmed} from './actions.js';
import {exchange, url} from './api.js';
import {h} from './dom.js';
import {button, form, hint, input} from './parts.js';
import {shortened, textOf} from './words.js';

let session = null; // The token of the latest write.
let editing = null; // {name, row}: the key whose string or row is in a form.

// Runs one command, and returns its result.
export async function write(keyspace, command) {
  const {answer, headers} = await exchange(url`/v1/commands/${keyspace}`, {json: {command}});
  session = headers.get('X-DistKV-Session');
  return answer.result;
}

// The options of a read that sees the latest write, in any region. Only one read gets the token: a
// failover that loses the write would fail them all.
export function afterWrite() {
  const headers = session && {'X-DistKV-Session': session};
  session = null;
  return {headers};
}

// An index names another item once the list has moved, so this first compares the item.
const changeItem = `
  if redis.call('LINDEX', KEYS[1], ARGV[1]) ~= ARGV[2] then
    return redis.error_reply('ERR the list has changed meanwhile; look at it again')
  end
  redis.call('LSET', KEYS[1], ARGV[1], ARGV[3])
  return ARGV[4] and redis.call('LREM', KEYS[1], 1, ARGV[3])`;

// HSET would overwrite what another client has written meanwhile, and end the field's lifetime.
const changeField = `
  if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then
    return redis.error_reply('ERR the field has changed meanwhile; look at it again')
  end
  return redis.call('HSETEX', KEYS[1], 'KEEPTTL', 'FIELDS', 1, ARGV[1], ARGV[3])`;

// For each type: the fields of a new element, and the commands that add one, remove a row, and give
// a row's last column another value.
const editors = {
  'hash': {fields: ['Field', 'Value'],
           add: (key, field, value) => ['HSET', key, field, value],
           change: (key, row, value) => ['EVAL', changeField, 1, key, ...row, value],
           remove: (key, [field]) => ['HDEL', key, field]},
  'set': {fields: ['Member'],
          add: (key, member) => ['SADD', key, member],
          remove: (key, [member]) => ['SREM', key, member]},
  'zset': {fields: ['Member', 'Score'],
           add: (key, member, score) => ['ZADD', key, score, member],
           change: (key, [member], score) => ['ZADD', key, score, member],
           remove: (key, [member]) => ['ZREM', key, member]},
  'list': {fields: ['Item'],
           add: (key, item) => ['RPUSH', key, item],
           change: (key, row, item) => ['EVAL', changeItem, 1, key, ...row, item],
           remove: (key, row) => ['EVAL', changeItem, 1, key, ...row, `gone ${Math.random()}`, 1]},
  'stream': {fields: ['Field', 'Value'],
             add: (key, field, value) => ['XADD', key, '*', field, value],
             remove: (key, [id]) => ['XDEL', key, id]},
  'remove-wins-set': {fields: ['Member'],
                      add: (key, member) => ['RWSET', 'ADD', key, member],
                      remove: (key, [member]) => ['RWSET', 'REM', key, member]},
  'HyperLogLog': {fields: ['Member'], add: (key, member) => ['PFADD', key, member]},
};

// A browser would change bytes that are no text, and carriage returns.
const fitsForm = (value) => !value?.$base64 && !String(value).includes('\r');

// Returns the controls for a key that has been read as `found`.
export function editorOf(keyspace, key, found) {
  const name = JSON.stringify([keyspace, key]);
  const {fields, add, change, remove} = editors[found.type] ?? {};
  const send = async (command) => void await write(keyspace, command);
  const opener = (row) => button('Edit', () => void (editing = {name, row}), {class: 'edit'});
  const rowButtons = (row) => h('div.buttons',
      found.context && button('Keep this one', () =>
          send(['SIBLINGS', 'SET', key, row[0], found.context]), {class: 'keep'}),
      change && fitsForm(row.at(-1)) && opener(row),
      remove && button('Delete', async () =>
          await isConfirmed(`Delete ${shortened(textOf(row[found.type === 'list' ? 1 : 0]))}?`,
                            'Delete') && send(remove(key, row)), {class: 'delete danger'}));

  async function save({text}) {
    const {row} = editing;
    if (change) {
      await send(change(key, row, text));
    } else if (await write(keyspace, ['SET', key, text, 'IFEQ', row[0], 'KEEPTTL']) === null) {
      throw new Error('The value has changed meanwhile, so nothing was saved. Cancel to see it.');
    }
    editing = null;
  }

  async function expire({seconds, pressed}) {
    if (pressed !== 'never' && !(seconds > 0)) {
      throw new Error('Give the seconds after which the key expires.');
    }
    await send(pressed === 'never' ? ['PERSIST', key] : ['EXPIRE', key, seconds]);
  }

  const isEditing = editing?.name === name;
  return {
    columns: remove || found.context ? [['', rowButtons, 'actions']] : [],
    tools: h('div.buttons.tools',
        found.whole !== undefined && fitsForm(found.whole) && !isEditing && opener([found.whole]),
        button('Delete key', async () =>
            await isConfirmed(`Delete the key ${shortened(textOf(key))}?`, 'Delete') &&
            send(['DEL', key]), {id: 'delete', class: 'danger'})),
    forms: [
      isEditing && h('div', {id: 'editor', key: JSON.stringify(editing)}, form(save,
          change && hint(`${found.columns[0]}: ${shortened(textOf(editing.row[0]))}`),
          h('textarea', {'name': 'text', 'aria-label': 'Value', 'spellcheck': 'false'},
            textOf(editing.row.at(-1))),
          h('button.main', 'Save'), button('Cancel', () => void (editing = null)))),
      add && h('div', {id: 'add', key: `add ${name}`},
          form((values) => send(add(key, ...fields.map((field) => values[field]))),
               fields.map((field) => input(field, field)), h('button', 'Add'))),
      h('div', {id: 'expire', key: `expire ${name}`},
        form(expire, input('Expire in seconds', 'seconds', {type: 'number', min: 1}),
             h('button', 'Set'),
             found.ttlMs >= 0 && h('button', {value: 'never'}, 'Never expire'))),
    ],
  };
}
