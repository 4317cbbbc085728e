// The view "Events": what has happened to the cluster, and who has changed what.
import {h} from './dom.js';
import {live} from './live.js';
import {badge, card, empty, hint, loaded, table, tabs, warning} from './parts.js';
import {clock} from './words.js';

const kinds = [['all'], ['failover', 'failovers'], ['health'], ['node', 'nodes'],
  ['split', 'splits'], ['change', 'changes']];

export const eventList = (kind) =>
    live(`/v1/cluster/events?limit=500${kind ? `&kind=${kind}` : ''}`, {everyS: 2});

const toneOf = ({kind, text}) => (kind === 'failover' ? (text.endsWith('lost') ? 'bad' : 'warn')
  : kind === 'health' ? (text.endsWith('well again') ? 'good' : 'bad')
  : kind === 'change' && 'info');

export const eventsView = ({kind}) => card('events', ['Latest first', tabs('kind', kinds)],
    loaded(eventList(kind), (answer) => [
      answer.warning && warning(answer.warning),
      answer.events.length === 0
        ? empty('There are no such events.', 'Failovers, splits, troubles of nodes and changes ' +
                'of settings appear here, and outlast restarts.')
        : table([
          ['Time', ({time}) => h('time', {title: time}, clock(time))],
          ['Kind', (event) => badge(event.kind, toneOf(event))],
          ['What', ({text}) => `${text[0].toUpperCase()}${text.slice(1)}`],
          ['By', ({user}) => user || hint('the cluster'), 'name'],
        ], answer.events),
      hint('The cluster keeps the last 100 of each kind.'),
    ]));
