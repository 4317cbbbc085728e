// "Write here, read there": a write in one region, and when each region sees it.
import {read, span, write} from './planet.js';

const form = document.querySelector('#try form');
const table = document.querySelector('#try table');
const said = document.querySelector('#written');
const followForMs = 60_000;
const askAgainMs = {first: 10, last: 500};
let rounds = 0; // A new attempt ends the earlier ones.

export function offerRegions(names) {
  const select = form.elements.region;
  if ([...select.options].map((option) => option.value).join() !== names.join()) {
    select.replaceChildren(...names.map((name) => new Option(name)));
    table.tBodies[0].replaceChildren(...names.map(rowFor));
  }
}

function rowFor(region) {
  const row = document.createElement('tr');
  const name = document.createElement('th');
  name.scope = 'row';
  name.textContent = region;
  row.append(name, ...[1, 2, 3].map(() => document.createElement('td')));
  return row;
}

// Asks until the region has that version, or a later one; without a version, once.
async function follow(row, region, key, version, round) {
  const [, value, after, age] = row.cells;
  value.textContent = '...';
  after.textContent = age.textContent = '';
  const began = performance.now();
  let pause = askAgainMs.first;
  while (round === rounds && performance.now() - began < followForMs) {
    const answer = await read(region, key).catch((error) =>
        ({failed: error.message, isRefused: Boolean(error.status)}));
    const took = performance.now() - began;
    value.textContent = answer.failed ?? answer.value ??
        (answer.value_base64 ? 'binary value' : 'no such key');
    age.textContent = typeof answer.age_ms === 'number' ? span(answer.age_ms) : '';
    if (answer.region && answer.region.toLowerCase() !== region) {
      age.textContent += ` (${answer.region.toLowerCase()} answered)`;
    }
    if (answer.isRefused) {
      return;
    }
    if (!version || (answer.version && answer.version >= version)) {
      after.textContent = span(took);
      return;
    }
    after.textContent = 'not yet';
    await new Promise((done) => setTimeout(done, pause));
    pause = Math.min(pause * 1.2, askAgainMs.last);
  }
}

async function tryIt(action) {
  const key = form.elements.key.value;
  const here = form.elements.region.value;
  const round = ++rounds;
  let version = null;
  said.textContent = '';
  if (action === 'write') {
    const began = performance.now();
    const written = await write(here, key, form.elements.value.value);
    version = written.version;
    said.textContent = `Written from ${here} in ${span(performance.now() - began)}; ` +
        `the home region is ${(written.primary_region ?? 'unknown').toLowerCase()}.`;
  }
  [...form.elements.region.options].forEach((option, i) => {
    follow(table.tBodies[0].rows[i], option.value, key, version, round);
  });
}

export function startTrying() {
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    tryIt(event.submitter?.value ?? 'write').catch((error) => {
      said.textContent = error.message;
    });
  });
}
