// The view "Requests": those that the nodes have kept, and the waterfall of one.
import {ask, query, url} from './api.js';
import {regionNames, withKeyspaces} from './cluster.js';
import {h} from './dom.js';
import {levelNames, levelQuery} from './levels.js';
import {live} from './live.js';
import {badge, button, card, empty, form, input, loaded, moment, opener, select, table}
  from './parts.js';
import {go, linkTo, linkWith} from './route.js';
import {waterfall} from './waterfall.js';
import {span} from './words.js';

const methods = {GET: 'GET', SET: 'PUT', DEL: 'DELETE'};
let opened = null; // It stays when the nodes have forgotten it.
let paused = null; // The list as it was then.

async function explain({command, keyspace, key, value, region, level}) {
  const search = query({explain: true, ...(command === 'GET' && levelQuery(level))});
  const {explanation} = await ask(url`/v1/kv/${keyspace}/${key}` + search, {
    method: methods[command], region, body: command === 'SET' ? value : undefined,
  }).catch((error) => (error.problem?.explanation ? error.problem : Promise.reject(error)));
  opened = explanation;
  go(linkTo('requests', {id: explanation.id}));
}

const explainer = () => card('explain', 'Run a request, and explain it',
    withKeyspaces((keyspaces) => form(explain,
        select('Command', 'command', Object.keys(methods)),
        select('Keyspace', 'keyspace', keyspaces.map(({name}) => name)),
        input('Key', 'key', {value: 'greeting', required: true}),
        input('Value of SET', 'value', {value: 'hello'}),
        select('Level of GET', 'level', levelNames),
        select('Client in', 'region', regionNames()),
        h('button.main', 'Explain'))));

function list(requests, params) {
  const shown = requests.filter(({kept}) => !params.kept || kept === params.kept);
  return shown.length === 0
    ? empty('No such request has been kept.', 'Nodes keep the slow requests, a sample of the ' +
            'others, and those that you explain. They keep no keys or values.')
    : table([
      ['Began', ({id, began}) => opener(linkWith({id}), id === params.id, moment(began))],
      ['Command', ({command, error}) => [h('code', command), error && badge('failed', 'bad')]],
      ['Keyspace', ({keyspace}) => keyspace, 'name'],
      ['Region', ({region}) => region, 'name'],
      ['Took', (request) => span(request.total_us / 1000), 'number'],
      ['Kept', ({kept}) => badge(kept, {slow: 'warn', asked: 'info'}[kept])],
    ], shown, ({id}) => ({key: id}));
}

export function requestsView(params) {
  const source = paused ?? live('/v1/requests');
  opened = source.data?.requests.find(({id}) => id === params.id) ?? opened;
  const pause = () => {
    paused = paused ? null : {data: source.data};
  };
  const tools = h('div.buttons.tools',
      ['', 'slow', 'sampled', 'asked'].map((kept) => h('a.tab',
          {'href': linkWith({kept}), 'aria-current': kept === (params.kept ?? '') && 'true'},
          kept || 'all')),
      button(paused ? 'Resume' : 'Pause', pause, {id: 'pause', disabled: !source.data}));
  return [
    explainer(),
    h('div.split',
      card('kept', ['Live', tools], loaded(source, ({requests}) => list(requests, params))),
      opened && opened.id === params.id ? waterfall(opened) : card('unopened', 'Waterfall',
          empty(params.id && source.data ? 'No node keeps this request any more.'
                                         : 'Choose a request.',
                'Its waterfall shows each step, what was decided there and why, and how much of ' +
                'the time was light in glass.'))),
  ];
}
