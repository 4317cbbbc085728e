// Calls the public HTTP API. The console has no routes of its own.
import {askForLogin, credentials} from './login.js';

const answerWithinMs = 35_000; // A node gives up after 30 s, and says why.
const pollWithinMs = 10_000;

// url`/v1/views/${name}` escapes what it inserts.
export const url = (parts, ...values) =>
    String.raw({raw: parts}, ...values.map(encodeURIComponent));

// "?a=1", without the parameters that are empty.
export function query(parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value);
  return given.length > 0 ? `?${new URLSearchParams(given)}` : '';
}

const noAnswer = () => Promise.reject(
    new Error('The node that served this page is not responding.'));

// Returns the answer's JSON and headers. An error has the cluster's words, and its `problem`.
export async function exchange(path, options = {}) {
  const {json, region, withinMs = answerWithinMs} = options;
  const response = await fetch(path, {
    method: options.method ?? (json ? 'POST' : 'GET'),
    body: json ? JSON.stringify(json) : options.body,
    headers: {...credentials(), ...(region && {'X-Region': region}), ...options.headers},
    signal: AbortSignal.timeout(withinMs),
    cache: 'no-store', // Else the browser holds a request back while an equal one is under way.
  }).catch(noAnswer);
  const isJson = response.headers.get('Content-Type')?.includes('json');
  const answer = isJson ? await response.json().catch(noAnswer) : {};
  if (response.ok || answer.type === '/v1/problems/no-such-key') {
    return {answer, headers: response.headers};
  }
  if (response.status === 401) {
    askForLogin();
  }
  throw errorOf({status: response.status, title: `The answer was ${response.status}.`, ...answer});
}

function errorOf(problem) {
  const said = problem.detail ?? problem.title;
  return Object.assign(new Error(problem.status === 403 ? `Not allowed: ${said}` : said),
                       {problem});
}

export const ask = async (path, options) => (await exchange(path, options)).answer;

export const vantage = {region: null}; // The region that polls go to, if it matters.
export const poll = (path) => ask(path, {withinMs: pollWithinMs, region: vantage.region});

// Runs Redis commands in a pipeline, and returns their results. The first that fails is the error.
export async function run(keyspace, commands, options) {
  const {results} = await ask(url`/v1/commands/${keyspace}`, {json: {commands}, ...options});
  const failed = results.find(({error}) => error);
  if (failed) {
    throw errorOf(failed.error);
  }
  return results.map(({result}) => result);
}
