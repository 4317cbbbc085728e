// The view "Planet": the map, regions and links with their faults, scenarios and the time line.
import {copiesIn, faults, hasFault, makeFault, regionList, regionNames, roleOf, status, troubleOf}
  from './cluster.js';
import {h} from './dom.js';
import {live} from './live.js';
import {map} from './map.js';
import {button, card, table} from './parts.js';
import {scenarios} from './scenarios.js';
import {timeline} from './timeline.js';
import {tryIt} from './try.js';
import {count, span} from './words.js';

const historyLength = 60;
const lateMs = 2000; // Older copies are worth a look.
const histories = new Map(); // The rates of each region, newest last, and when the last was taken.

// A button that makes a fault and, pressed again, takes it back.
const faultButton = (kind, label, isOn, make, heal) =>
    button(label, isOn ? heal : make, {'class': kind, 'aria-pressed': String(isOn)});

// Requests of clients a second, between the last two answers. Null if not known yet.
function rateOf(region, {data, at, before}) {
  const counts = (data?.nodes ?? []).filter((node) => node.region === region).flatMap((node) => {
    const was = before?.data.nodes.find((each) => each.node === node.node);
    // A node that did not answer has null, and one that restarted counts from 0.
    return !was || node.reads === null || was.reads === null ? []
      : [Math.max(0, node.reads + node.writes - was.reads - was.writes)];
  });
  return counts.length === 0 ? null
    : (1000 * counts.reduce((sum, each) => sum + each)) / (at - before.at);
}

function traffic(region) {
  const source = live('/v1/traffic');
  const rate = rateOf(region, source);
  let {rates = [], at} = histories.get(region) ?? {};
  if (source.before && at !== source.at) {
    rates = [...rates, rate ?? 0].slice(-historyLength);
    histories.set(region, {rates, at: source.at});
  }
  const most = Math.max(10, ...rates);
  const points = rates.map((each, i) =>
      `${historyLength - rates.length + i + 1},${19 - (18 * each) / most}`);
  return h('div.traffic',
      h('span', rate === null ? '' : `${count(Math.round(rate), 'request')}/s`),
      h('svg', {'viewBox': `0 0 ${historyLength} 20`, 'preserveAspectRatio': 'none',
                'aria-hidden': 'true'}, h('polyline', {points: points.join(' ')})));
}

function nodeOf(node, role) {
  const state = role === 'dead' ? 'dead'
    : troubleOf(node) ?? (node.state === 'active' ? 'up' : node.state);
  return h('li', {class: state === 'up' ? 'up' : 'trouble', title: node.http},
           `node ${node.node}`, state !== 'up' && ` ${state}`);
}

function regionFaults(name, isDead) {
  const others = regionNames().filter((other) => other !== name);
  return h('div.buttons',
      others.length > 0 && faultButton(
          'cut', 'Cut off', others.every((other) => hasFault('cut', [name, other])),
          () => makeFault('cut', [name]),
          () => Promise.all(others.map((other) => makeFault('heal', [name, other])))),
      faultButton('skew', 'Clocks +2 s', hasFault('skew', [name]),
                  () => makeFault('skew', [name], '2s'), () => makeFault('skew', [name], '0s')),
      faultButton('kill', isDead ? 'Revive' : 'Kill', isDead,
                  () => makeFault('kill', [name]), () => makeFault('revive', [name])));
}

function regionCard(region) {
  const role = roleOf(region);
  const copies = copiesIn(region.name);
  const age = copies?.age_ms ?? null;
  const [figure, words] = role === 'dead' ? [role, 'killed by a fault']
    : role === 'unreachable' ? [role, '']
    : role === 'home' ? [role, `of ${region.home_of.join(', ')}`]
    : !copies ? ['up', ''] : age === null ? [copies.state, 'lag unknown']
    : [span(age), 'lag at most'];
  const isOdd = copies && !['following', 'silent', figure].includes(copies.state);
  const nodes = status().data?.nodes.filter((node) => node.region === region.name) ?? [];
  return h('li.card', {key: region.name, class: role === 'copy' && age > lateMs ? 'late' : role},
      h('div.title', h('h2', region.name), h('span.hint', region.place)),
      h('p.figure', h('strong', figure), ` ${words}`, isOdd && `, ${copies.state}`),
      traffic(region.name),
      h('ul.nodes', {'aria-label': 'Nodes'}, nodes.map((node) => nodeOf(node, role))),
      faults() && regionFaults(region.name, role === 'dead'));
}

const linkFaults = (ends) => h('div.buttons',
    faultButton('cut', 'Cut', hasFault('cut', ends),
                () => makeFault('cut', ends), () => makeFault('heal', ends)),
    faultButton('slow', '+300 ms', hasFault('slow', ends),
                () => makeFault('slow', ends, '300ms'), () => makeFault('slow', ends, '0ms')));

function links(trips) {
  const isCut = ({from, to}) => hasFault('cut', [from, to]);
  return trips.length > 0 && card('links', 'Round trips', table([
    ['Link', ({from, to}) => `${from} – ${to}`, 'name'],
    ['Measured', (trip) => h('strong', isCut(trip) ? 'cut' : span(trip.ms)), 'number'],
    ['Light', (trip) => span(trip.floor_ms), 'number'],
    ...faults() ? [['', ({from, to}) => linkFaults([from, to]), 'actions']] : [],
  ], trips, (trip) => ({key: `${trip.from} ${trip.to}`, class: isCut(trip) && 'cut'})));
}

export function planetView() {
  const planet = regionList().data;
  return [
    h('div.stack', {key: 'wide'},
      map(planet),
      h('ul', {'id': 'regions', 'aria-label': 'Regions'}, planet.regions.map(regionCard)),
      h('div.pair', links(planet.round_trips), tryIt())),
    h('div.stack', {key: 'side'}, scenarios(), timeline()),
  ];
}
