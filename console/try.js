// "Write here, read there": a write in one region, and when each region sees it.
import {ask, url} from './api.js';
import {regionNames} from './cluster.js';
import {h, redraw} from './dom.js';
import {card, data, form, hint, input, select, table} from './parts.js';
import {isOlder, span, textOr} from './words.js';

const followForMs = 60_000;
const askAgainMs = {first: 10, last: 500};
let attempt = null; // {said, rows}. A new one ends the earlier ones.

// Asks until the region has that version, or a later one; without a version, once.
async function follow(row, key, version) {
  const began = performance.now();
  let pause = askAgainMs.first;
  while (attempt.rows.includes(row) && performance.now() - began < followForMs) {
    const answer = await ask(url`/read/${key}`, {region: row.region, withinMs: 4000})
        .catch((error) => ({error}));
    const isThere = !answer.error && !isOlder(answer.version, version);
    Object.assign(row, {answer, after: isThere ? span(performance.now() - began) : 'not yet'});
    redraw();
    if (isThere || !version || [401, 403].includes(answer.error?.problem?.status)) {
      return;
    }
    await new Promise((done) => setTimeout(done, pause));
    pause = Math.min(pause * 1.2, askAgainMs.last);
  }
}

async function start({key, value, region, pressed}) {
  const began = performance.now();
  const written = pressed === 'read' ? null : await ask('/write', {region, json: {key, value}});
  attempt = {
    said: written && `Written from ${region} in ${span(performance.now() - began)}; ` +
        `the home region is ${(written.primary_region ?? 'unknown').toLowerCase()}.`,
    rows: regionNames().map((name) => ({region: name})),
  };
  attempt.rows.forEach((row) => follow(row, key, written?.version));
}

const valueOf = ({answer}) => (!answer ? '…' : answer.error?.message ??
    (answer.version ? data(textOr(answer.value, answer.value_base64)) : 'no such key'));

function ageOf({region, answer}) {
  const by = answer?.region?.toLowerCase() ?? region;
  return answer && !answer.error && [span(answer.age_ms), by !== region && ` (${by} answered)`];
}

export const tryIt = () => card('try', 'Write here, read there',
    form(start,
         input('Key', 'key', {value: 'greeting', required: true}),
         input('Value', 'value', {value: 'hello'}),
         select('Client in', 'region', regionNames()),
         h('div.buttons', h('button.main', 'Write'), h('button', {value: 'read'}, 'Read'))),
    h('p.hint', {id: 'written', role: 'status'}, attempt?.said),
    !attempt ? hint('Write a key in one region, and see when the others have it.') : table([
      ['Read in', (row) => row.region, 'name'],
      ['Value', valueOf],
      ['Seen after', (row) => row.after, 'number'],
      ['Max. age', ageOf, 'number'],
    ], attempt.rows));
