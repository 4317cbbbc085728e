// The view "Levels": one key, read from three regions at every consistency level.
import {ask, exchange, query, url} from './api.js';
import {faults, regionNames, withKeyspaces} from './cluster.js';
import {h, redraw} from './dom.js';
import {badge, card, data, form, hint, input, select, table} from './parts.js';
import {isOlder, span, textOr} from './words.js';

const promises = {
  strong: 'Everything that was acknowledged before you asked.',
  quorum: 'The same, key by key, even between two leaders.',
  causal: 'A snapshot with all that you have written or read.',
  session: 'Your own writes, and nothing older than what you have read.',
  bounded: 'Everything that was acknowledged more than 1 s ago.',
  prefix: 'A snapshot, perhaps an old one.',
  eventual: 'A state that existed some time ago.',
  none: 'Only the scratch keys of one node.',
};
export const levelNames = Object.keys(promises);
export const levelQuery = (level) => ({level, max_staleness: level === 'bounded' && '1s'});

let round = null; // {regions, said, newest, answers: by region and level}

// The weakest level goes first: it has the best chance to show a stale value. One read at a time
// for each region leaves the page some of the browser's six connections.
async function readAll(mine, region, {keyspace, key, timeout}, session) {
  for (const level of levelNames.toReversed()) {
    if (round !== mine) {
      return;
    }
    const headers = {'X-DistKV-Timeout': timeout,
                     ...(session && ['session', 'causal'].includes(level) &&
                         {'X-DistKV-Session': session})};
    const search = query({keyspace, certificate: true, ...levelQuery(level)});
    const answer = await ask(url`/read/${key}` + search, {region, headers})
        .catch((error) => ({error}));
    mine.answers.set(`${region} ${level}`, answer);
    if (level !== 'none' && isOlder(mine.newest, answer.version)) {
      mine.newest = answer.version;
    }
    redraw();
  }
}

async function compare(values) {
  const {keyspace, key, value, region, timeout, pressed} = values;
  const began = performance.now();
  const written = pressed === 'read' ? null : (await exchange(url`/v1/kv/${keyspace}/${key}`,
      {method: 'PUT', body: value, region, headers: {'X-DistKV-Timeout': timeout}})).headers;
  round = {
    regions: [...new Set(regionNames().slice(0, 3).map((name, i) => values[`reader${i}`] ?? name))],
    said: written && `Written from ${region} in ${span(performance.now() - began)}. ` +
        'The reads at session and causal carry the token of that write.',
    newest: written?.get('X-DistKV-Version'),
    answers: new Map(),
  };
  round.regions.forEach((each) => readAll(round, each, values, written?.get('X-DistKV-Session')));
}

function cell(region, level) {
  const answer = round?.answers.get(`${region} ${level}`);
  if (!answer) {
    return h('span.hint', round ? '…' : '–');
  }
  if (answer.error) {
    return [badge('no answer', 'bad'), hint(answer.error.message)];
  }
  const {region: by, age_ms: age} = answer.certificate;
  return [
    h('div.title',
      answer.version ? data(textOr(answer.value, answer.value_base64)) : h('span', 'no such key'),
      level !== 'none' && isOlder(answer.version, round.newest) && badge('older', 'warn'),
      h('strong.took', {class: by !== region && 'far'}, span(answer.latency_ms))),
    hint(`from ${by}`, age === 0 ? ', current' : age !== null && `, at most ${span(age)} old`),
  ];
}

export function levelsView() {
  const names = regionNames();
  const three = names.slice(0, 3);
  return [
    card('compare', 'One key at every level', withKeyspaces((keyspaces) => form(compare,
        select('Keyspace', 'keyspace', keyspaces.map(({name}) => name)),
        input('Key', 'key', {value: 'greeting', required: true}),
        input('Value', 'value', {value: 'hello'}),
        select('Writer in', 'region', names),
        names.length > 3 &&
            three.map((value, i) => select(`Reader ${i + 1}`, `reader${i}`, names, {value})),
        select('Timeout', 'timeout', ['2s', '10s', '30s']),
        h('div.buttons', h('button.main', 'Write, then read'),
          h('button', {value: 'read'}, 'Only read')))),
         faults() ? hint('Try it while a region is cut off, or a link is slow: see who still ' +
                         'answers, and with which value.')
                  : hint('Times are those of the node that serves this page.')),
    card('answers', ['Answers', h('span.hint', {role: 'status'}, round?.said)], table([
      ['Level', (level) => [h('strong', level), hint(promises[level])]],
      ...(round?.regions ?? three).map((region) =>
        [`Client in ${region}`, (level) => cell(region, level)]),
    ], levelNames, (level) => ({'data-level': level}))),
  ];
}
