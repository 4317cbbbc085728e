// The view "Transactions": those that hold keys now, and who waits for them.
import {h} from './dom.js';
import {live} from './live.js';
import {badge, card, empty, hint, keyLink, loaded, table, unanswered} from './parts.js';
import {count, span} from './words.js';

const tones = {locking: 'warn', prepared: 'info', decided: 'good'};

const partOf = (keyspace, part) => h('div',
    part.keys.map((held) => [keyLink(keyspace, held.key, held.key_base64), ' ']),
    part.key_count > part.keys.length && `and ${part.key_count - part.keys.length} more `,
    h('span.hint', `partition ${part.partition}, node ${part.leader}, ${part.state}`,
      part.waits_for && `, waits for ${part.waits_for}`));

const list = (transactions) => table([
  ['Attempt', ({attempt, driver}) => [h('code', attempt), hint(`begun by node ${driver}`)]],
  ['Keyspace', ({keyspace}) => keyspace, 'name'],
  ['State', ({state}) => badge(state, tones[state])],
  ['Keys that it holds', ({keyspace, partitions}) =>
    partitions.map((part) => partOf(keyspace, part))],
  ['Age', (transaction) => span(transaction.age_ms), 'number'],
  ['Waiters', ({waiters}) => waiters, 'number'],
], transactions, ({attempt}) => ({key: attempt}));

export const transactionsView = () => card('transactions', 'Under way',
    loaded(live('/v1/transactions'), (answer) => [
      unanswered('node', answer.unanswered),
      answer.transactions.length > 0 ? list(answer.transactions)
        : empty('No transaction holds a key now.', 'A transaction over several partitions shows ' +
                'here while it commits. Most take milliseconds, so you see them under load, or ' +
                'when a link is slow.'),
      answer.truncated &&
          hint(`Only ${count(answer.transactions.length, 'transaction')} are shown.`),
    ]));
