// The time line. The cluster remembers its failovers; the page adds the changes that it has seen.
import {faults, keyspaces, regionList, status, toneOf} from './cluster.js';
import {h} from './dom.js';
import {live} from './live.js';
import {card, empty, loaded, meter, warning} from './parts.js';
import {clock, span, timeOf} from './words.js';

const eventsMax = 100;
const known = new Map(); // The latest text about each subject.
let changes = [];

const meanings = {
  'degraded': 'writes go on without a standby',
  'home silent': 'writes wait for the home, or for a failover',
  'no majority': 'writes wait',
};

function faultsText(all) {
  const each = all.map(({fault, regions, by}) => `${fault} ${regions.join(' – ')} ${by ?? ''}`);
  return all.length === 0 ? 'All faults are healed.'
                          : `Faults: ${each.map((text) => text.trim()).join(', ')}.`;
}

function protectionText({name, mode, protection, home, standbys}) {
  if (mode === 'global' && protection === 'degraded') {
    return `${name}: degraded; writes go on, unless another region fails.`;
  }
  const standby = standbys.length > 0 ? `, standby ${standbys.join(' and ')}` : '';
  return `${name}: ${protection}; ${meanings[protection] ?? `home ${home}${standby}`}.`;
}

const reach = (name, isUp) =>
    [name, `${name} ${isUp ? 'responds again' : 'is unreachable'}.`, isUp ? 'good' : 'bad'];

// [subject, text, tone] for all that is so now, except for nodes.
function statements(regions) {
  return [
    ...faults() ? [['the faults', faultsText(faults()), faults().length ? 'warn' : 'good']] : [],
    ...regions.map(({name, healthy}) => reach(name, healthy)),
    ...(keyspaces() ?? []).filter(({protection}) => protection).map((keyspace) =>
      [`keyspace ${keyspace.name}`, protectionText(keyspace), toneOf(keyspace.protection)]),
  ];
}

function record(subject, body, tone) {
  const at = Date.now();
  changes = [{at, tone, key: `${at} ${subject}`, body}, ...changes].slice(0, eventsMax);
}

// Nodes that change together share one line.
function recordNodes(nodes, isUp) {
  const [first, ...others] = nodes;
  if (others.length > 0) {
    const verb = isUp ? 'respond again' : 'are unreachable';
    record(`Node ${first}`, `Nodes ${nodes.join(', ')} ${verb}.`, isUp ? 'good' : 'bad');
  } else if (first !== undefined) {
    record(...reach(`Node ${first}`, isUp));
  }
}

function hasChanged(subject, text) {
  const isNews = known.has(subject) && known.get(subject) !== text;
  known.set(subject, text);
  return isNews;
}

// Runs whichever view is open, so the time line has no gaps.
export function recordChanges() {
  const {regions} = regionList().data;
  const hasPeers = (node) => regions.find(({name}) => name === node.region)?.nodes > 1;
  const nodes = (status().data?.nodes ?? []).filter(hasPeers)
      .filter(({node, up}) => hasChanged(`Node ${node}`, up));
  for (const isUp of [false, true]) {
    recordNodes(nodes.filter(({up}) => up === isUp).map(({node}) => node), isUp);
  }
  for (const [subject, text, tone] of statements(regions)) {
    if (hasChanged(subject, text)) {
      record(subject, text, tone);
    }
  }
}

function causeOf({cause, from, silent_ms: silentMs}) {
  return cause === 'planned' ? 'The move was planned.'
    : cause === 'old disk' ? `${from} was started on an older copy of its disk.`
    : cause === 'cannot write' ? `${from} could not write to its disks.`
    : `${from} was unreachable for ${span(silentMs)}.`;
}

function lossOf({lossy, unverified, kept_until: kept, quorum_kept_until: quorum}) {
  return lossy === 0 && !quorum ? 'Nothing was lost.'
    : lossy === 0 && unverified
      ? `Writes after ${clock(quorum)} may be lost: those at write level quorum, and all others ` +
        'if the standby was started on an old disk.'
    : lossy === 0 ? `Nothing was lost, unless written at level quorum after ${clock(quorum)}.`
    : kept === null ? 'Any write may be lost.'
    : `Writes after ${clock(kept)} may be lost.`;
}

function failoverEvent(failover) {
  const {id, keyspace, from, to, state, settled, partitions, lossy} = failover;
  const isFinished = state === 'finished';
  return {
    at: timeOf(failover.decided).getTime(),
    key: `failover ${id} ${keyspace}`,
    tone: `failover ${!isFinished ? 'info' : lossy > 0 ? 'bad' : 'good'}`,
    body: [
      h('strong', `Failover of ${keyspace}: ${from} → ${to ?? '…'}`),
      h('p', causeOf(failover)),
      meter(settled / partitions),
      h('p', `${settled} of ${partitions} partitions have moved`,
        isFinished ? `, in ${span(failover.took_ms)}. ${lossOf(failover)}` : `; it is ${state}.`),
      failover.obstacle && warning(failover.obstacle),
      failover.may_be_torn && warning('It may have torn transactions.'),
      lossy > 0 && h('a', {href: '#orphans'}, 'See the orphans'),
    ],
  };
}

export const timeline = () => card('timeline', 'Time line',
    loaded(live('/v1/failovers'), ({failovers}) => {
      const events = [...changes, ...failovers.map(failoverEvent)]
          .sort((one, other) => other.at - one.at).slice(0, eventsMax);
      return events.length === 0
        ? empty('Nothing has happened yet.', 'Failures and failovers appear here as they happen.' +
                (faults() ? ' Kill the home region, and watch another take over.' : ''))
        : h('ol.events', {role: 'log'}, events.map(({at, key, tone, body}) =>
          h('li', {key, class: tone}, h('time', clock(at)), h('div', body))));
    }));
