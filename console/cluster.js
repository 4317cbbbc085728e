// What all views know about the cluster. Only a planet of `distkv dev` has faults and scenarios.
import {ask, vantage} from './api.js';
import {live} from './live.js';
import {loaded} from './parts.js';

export const regionList = () => live('/v1/regions');
export const status = () => live('/v1/cluster');
export const keyspaceList = () => live('/v1/keyspaces');
export const faults = () => live('/v1/dev/faults').data?.faults;

export const regionNames = () => regionList().data.regions.map(({name}) => name);

// Keyspaces whose names begin with _ belong to the cluster, and clients cannot select them.
export const keyspaces = () =>
    keyspaceList().data?.keyspaces.filter(({name}) => !name.startsWith('_'));
export const withKeyspaces = (show) => loaded(keyspaceList(), () => show(keyspaces()));

export const makeFault = (fault, regions, by) =>
    ask('/v1/dev/faults', {json: {fault, regions, by}});

// Whether that fault concerns exactly these regions, in any order.
export const hasFault = (fault, regions) => (faults() ?? []).some((each) =>
    each.fault === fault && each.regions.length === regions.length &&
    regions.every((region) => each.regions.includes(region)));

// A planet of `distkv dev` answers from its first living region. One that is cut off or has just
// returned knows least, so the page stays with one region until a fault strikes that.
export function keepVantage() {
  const names = faults() ? regionNames() : [];
  const sees = (name) => !hasFault('kill', [name]) &&
      names.some((other) => other !== name && !hasFault('cut', [name, other]));
  vantage.region = [vantage.region, ...names].find((name) => name && sees(name));
}

// How the copies in a region are, the worst of all keyspaces: {state, age_ms}, where the age may be
// null: not known. Nothing: it has none. An active keyspace has no copies that follow a home.
export function copiesIn(region) {
  const copies = (live('/v1/lag').data?.keyspaces ?? [])
      .flatMap(({home, regions}) => (home === 'all' ? [] : regions))
      .filter((copy) => copy.region === region);
  const ages = copies.map((copy) => copy.age_ms);
  return copies.length === 0 ? null : {
    state: ['silent', 'copying', 'paused'].find((state) =>
        copies.some((copy) => copy.state === state)) ?? 'following',
    age_ms: ages.includes(null) ? null : Math.max(...ages),
  };
}

// What is wrong with a node of the status; nothing if it is well.
export const troubleOf = (node) => (node.disk_hangs ? 'disk hangs' : !node.up ? 'unreachable'
  : node.disk_is_full ? 'disk full' : node.clock_is_off ? 'clock skew' : null);

export const roleOf = (region) => (hasFault('kill', [region.name]) ? 'dead'
  : !region.healthy ? 'unreachable' : region.home_of.length > 0 ? 'home' : 'copy');

export const toneOf = (protection) =>
    ({'protected': 'good', 'async': '', 'one region': '', 'catching up': 'warn',
      'degraded': 'warn'}[protection] ?? 'bad');
