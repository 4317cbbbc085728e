// The view "Backups": the age of each keyspace's last backup. Nodes do not know where backups are,
// so the command line makes and restores them.
import {withKeyspaces} from './cluster.js';
import {h} from './dom.js';
import {badge, card, hint, table} from './parts.js';
import {span} from './words.js';

const lateS = 2 * 3600; // As docs/operate/backup.md advises for an alert.

const ageOf = ({backup_age_s: age}) => (age === null ? badge('never', 'warn')
  : badge(age < 1 ? 'just now' : `${span(age * 1000)} ago`, age > lateS ? 'warn' : 'good'));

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
