// The view "Views": views and indexes, and how far they lag behind their sources.
import {isConfirmed} from './actions.js';
import {ask, url} from './api.js';
import {withKeyspaces} from './cluster.js';
import {h} from './dom.js';
import {live} from './live.js';
import {badge, button, card, data, empty, form, hint, input, loaded, select, table, warning}
  from './parts.js';
import {linkTo} from './route.js';
import {span} from './words.js';

const tones = {following: 'good', building: 'info', stopped: 'bad', unknown: 'warn'};

const progress = ({state, scanned_percent: percent, trouble}) => [
  badge(state === 'building' ? `building, ${percent} %` : state, tones[state]),
  trouble && warning(trouble),
];

async function rebuild(name) {
  await ask(url`/v1/views/${name}/rebuild`, {method: 'POST'});
  return `${name} is being rebuilt. The old one serves meanwhile.`;
}

async function drop(name) {
  if (await isConfirmed(`Drop ${name}? Its source stays as it is.`, 'Drop')) {
    await ask(url`/v1/views/${name}`, {method: 'DELETE'});
    return `${name} is dropped.`;
  }
}

const list = (views) => table([
  ['Name', ({name, function: reducer}) =>
    (reducer ? h('a', {href: linkTo('keys', {keyspace: name})}, name) : name), 'name'],
  ['Kind', (view) => (view.function ? ['view by ', data(view.function)]
    : ['index of ', view.field ? data(view.field) : 'strings'])],
  ['Source', ({from, match}) => [from, ' ', data(match ?? '*')]],
  ['State', (view) => [progress(view), view.rebuild && h('div', 'anew: ', progress(view.rebuild))]],
  ['Lag', (view) => span(view.lag_ms), 'number'],
  ['', ({name}) => h('div.buttons', button('Rebuild', () => rebuild(name), {class: 'rebuild'}),
                     button('Drop', () => drop(name), {class: 'drop'})), 'actions'],
], views, ({name}) => ({key: name}));

async function createIndex({name, from, match, field}) {
  const json = {name, from, match: match || undefined, field: field || undefined};
  await ask('/v1/views', {json});
  return `${name} is being built.`;
}

export const viewsView = () => [
  card('views', 'Views and indexes', loaded(live('/v1/views'), ({views}) => (views.length > 0
    ? list(views)
    : empty('There are no views or indexes.', 'They follow the journal of a keyspace. An index ' +
            'finds keys by a field. A view folds events into keys, with a function in Lua:',
            "distkv view create sold --match 'order:*' --function units")))),
  card('index', 'New index', withKeyspaces((keyspaces) => {
    const sources = keyspaces.filter(({journal}) => journal !== '0s').map(({name}) => name);
    return sources.length === 0
      ? hint('An index needs a journal: ', h('code', 'distkv keyspace set default journal=24h'))
      : form(createIndex,
             input('Name', 'name', {required: true, placeholder: 'by_age'}),
             select('Source', 'from', sources),
             input('Keys', 'match', {placeholder: 'user:*'}),
             input('Field of hashes', 'field', {placeholder: 'age'}),
             h('button', 'Create'));
  })),
];
