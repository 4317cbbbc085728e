// Answers that stay current. A view calls `live` while it draws, and gets the latest {data, error}.
// Each source is asked by itself, so a slow one delays no other. One that no view uses is dropped.
import {poll} from './api.js';
import {redraw} from './dom.js';

const sources = new Map();
let second = 0;

// Asking again would not help, and each refusal is a line of the audit log.
const isFinal = (error) =>
    error?.problem?.status === 403 || error?.problem?.type === '/v1/problems/no-such-path';

async function fetchInto(source, load) {
  Object.assign(source, {isBusy: true, isDue: false, askedAt: second});
  try {
    const data = await load();
    Object.assign(source, {before: source.data && {data: source.data, at: source.at}, data,
                           at: performance.now(), error: null});
  } catch (error) {
    Object.assign(source, {error}, isFinal(error) && {data: undefined});
  }
  source.isBusy = false;
  redraw();
}

// `name` is a path, unless `load` is given. A source also has the answer `before` the latest.
export function live(name, {everyS = 1, load = () => poll(name)} = {}) {
  const source = sources.get(name) ?? {isDue: true};
  sources.set(name, source);
  source.isUsed = true;
  const isDue = source.isDue || second - source.askedAt >= everyS;
  if (isDue && !source.isBusy && !isFinal(source.error)) {
    fetchInto(source, load);
  }
  return source;
}

export function dropUnused() {
  for (const [name, source] of sources) {
    if (!source.isUsed) {
      sources.delete(name);
    }
    source.isUsed = false;
  }
}

export function refresh() {
  sources.forEach((source) => source.isDue = true);
  redraw();
}

setInterval(() => {
  second += 1;
  redraw();
}, 1000);
