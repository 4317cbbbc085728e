// The view "Backups": the age of each keyspace's last backup. Nodes do not know where backups are,
// so the command line makes and restores them.
import {status, withKeyspaces} from './cluster.js';
import {h} from './dom.js';
import {badge, card, hint, table} from './parts.js';
import {span} from './words.js';

// The status says which are overdue, so this view and the verdict agree.
function ageOf({name, backup_age_s: age}) {
  const state = status().data.keyspaces.find((each) => each.name === name)?.backup;
  const ago = age < 1 ? 'just now' : `${span(age * 1000)} ago`;
  return age === null ? badge('never', 'warn')
    : state === 'overdue' ? badge(`overdue: ${ago}`, 'bad')
    : badge(ago, state === 'current' && 'good');
}

const waysOf = ({mode, journal}) => (journal !== '0s'
  ? ['the changes since the last', 'any moment since the first run']
  : mode === 'active' ? ['a full copy of one region', 'that copy']
  : ['a full copy', 'the moment of each run']);

export const backupsView = () => [
  card('backups', 'Last backups', withKeyspaces((keyspaces) => table([
    ['Keyspace', ({name}) => name, 'name'],
    ['Last backup', ageOf],
    ['Journal', ({journal}) => (journal === '0s' ? 'none' : journal)],
    ['A run takes', (keyspace) => waysOf(keyspace)[0]],
    ['It can be restored to', (keyspace) => waysOf(keyspace)[1]],
  ], keyspaces, ({name}) => ({'data-name': name})))),
  card('backing', 'Back up and restore',
       hint('Replicas copy a mistake at once; a backup takes you back to the moment before it. ' +
            'The command line writes it to a directory, or to s3://bucket/prefix.'),
       h('pre', [
         `distkv backup run backups --at ${location.origin}`,
         'distkv backup verify backups',
         `distkv restore backups --keyspace default --as rescued --at ${location.origin}`,
       ].join('\n'))),
];
