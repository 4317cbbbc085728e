// Reads the state of the cluster and injects faults, through the public HTTP API.
import {credentials} from './login.js';

const timeoutMs = 4000;

// The answer's JSON; an error says what the cluster said, or that it said nothing.
async function ask(path, {region, ...options} = {}) {
  const headers = {...credentials(), ...(region && {'X-Region': region})};
  const signal = AbortSignal.timeout(timeoutMs);
  const response = await fetch(path, {headers, signal, ...options});
  const answer = await response.json();
  if (response.status === 401 || response.status === 403) {
    const message = response.status === 401 ? 'This cluster needs a login.'
                                            : `Not allowed: ${answer.detail ?? answer.title}`;
    throw Object.assign(new Error(message), {status: response.status});
  }
  if (!response.ok && !('region' in answer)) { // A key that is not there is an answer.
    throw new Error(answer.detail ?? answer.title);
  }
  return answer;
}

// Nothing, if it cannot be asked now.
const askOrNothing = (path) => ask(path).catch(() => null);

const reportEveryMs = 5000;
let reports = {at: -Infinity, rows: []};

// The keys that diverged in the last hour. A report reads all regions, so nothing waits for it.
function divergedIn(keyspaces) {
  if (performance.now() - reports.at > reportEveryMs) {
    reports.at = performance.now();
    const rowsOf = async ({name: keyspace}) => {
      const query = new URLSearchParams({keyspace, since: '-1h'});
      const report = await askOrNothing(`/v1/conflicts/report?${query}`);
      return report?.keys.map((row) => ({...row, keyspace})) ?? [];
    };
    Promise.all(keyspaces.filter(({mode}) => mode === 'active').map(rowsOf))
        .then((all) => reports = {...reports, rows: all.flat()});
  }
  return reports.rows;
}

// All that the page shows; null if the server does not respond. Only planets of `distkv dev` have
// `faults`. A refusal is an error with a `status`; it comes first, so that there is only one.
export async function look() {
  const planet = await ask('/v1/regions').catch((error) =>
      (error.status ? Promise.reject(error) : null));
  const [lag, cluster, traffic, faults, promised, past] = await Promise.all(
      ['/v1/lag', '/v1/cluster', '/v1/traffic', '/v1/dev/faults', '/v1/keyspaces',
       '/v1/failovers'].map(askOrNothing));
  return planet && {
    at: performance.now(),
    regions: planet.regions.map((region) =>
        ({...region, dead: hasFault(faults?.faults, 'kill', [region.name])})),
    links: planet.round_trips,
    keyspaces: lag?.keyspaces ?? [],
    protections: promised?.keyspaces.filter((keyspace) => keyspace.protection) ?? [],
    failovers: past?.failovers ?? [],
    diverged: divergedIn(promised?.keyspaces ?? []),
    nodes: cluster?.nodes ?? [],
    traffic: traffic?.nodes ?? [],
    verdict: cluster?.verdict ?? '',
    healthy: cluster?.healthy ?? false,
    faults: faults?.faults,
  };
}

export const makeFault = (fault, regions, by) =>
    ask('/v1/dev/faults', {method: 'POST', body: JSON.stringify({fault, regions, by})});

export const restore = (keyspace, id) =>
    ask('/v1/conflicts/restore', {method: 'POST', body: JSON.stringify({keyspace, id})});

export const write = (region, key, value) =>
    ask('/write', {region, method: 'POST', body: JSON.stringify({key, value})});

export const read = (region, key) => ask(`/read/${encodeURIComponent(key)}`, {region});

// Whether that fault concerns exactly these regions, in any order.
export const hasFault = (faults, fault, regions) => (faults ?? []).some((each) =>
    each.fault === fault && each.regions.length === regions.length &&
    regions.every((region) => each.regions.includes(region)));

// How the copies in a region are, the worst of all keyspaces: {state, age_ms}, where the age may be
// null: not known. Nothing: it has none. An active keyspace has no copies that follow a home.
export function copiesIn(region, keyspaces) {
  const copies = keyspaces.flatMap(({home, regions}) => (home === 'all' ? [] : regions))
      .filter((copy) => copy.region === region);
  const ages = copies.map((copy) => copy.age_ms);
  return copies.length === 0 ? null : {
    state: ['silent', 'copying', 'paused'].find((state) =>
        copies.some((copy) => copy.state === state)) ?? 'following',
    age_ms: ages.includes(null) ? null : Math.max(...ages),
  };
}

// "0.4 ms", "43 ms", "2.1 s", "3 min": as much as one reads at a glance.
export function span(ms) {
  const [value, unit] = ms < 1000 ? [ms, 'ms'] : ms < 60e3 ? [ms / 1000, 's'] : [ms / 60e3, 'min'];
  return `${value < 10 && value % 1 ? value.toFixed(1) : Math.round(value)} ${unit}`;
}
