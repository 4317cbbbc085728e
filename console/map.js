// The map: land as dots, regions at their places, and links along their great circles.
import {copiesIn, hasFault, roleOf} from './cluster.js';
import {h} from './dom.js';
import {landDots} from './land.js';
import {span} from './words.js';

const [north, south] = [84, -56];
const aspect = 2.2; // As in page.css.
const linksMax = 6; // Of more links, only those of a home and those that are cut are drawn.
const radians = Math.PI / 180;

// From degrees to pixels. A longitude beyond 180 lies outside the map.
const projection = (width) => ({longitude, latitude}) => ({
  x: ((longitude + 180) / 360) * width,
  y: ((north - latitude) / (north - south)) * (width / aspect),
});

const pathOf = (points) =>
    `M${points.map(({x, y}) => `${x.toFixed(1)},${y.toFixed(1)}`).join('L')}`;

let land = {width: 0};
const dotsByStep = new Map(); // Finding them takes longer than a frame.

function landOf(width) {
  if (land.width !== width) {
    const step = width < 500 ? 4 : width < 750 ? 2.6 : 1.8;
    dotsByStep.set(step, dotsByStep.get(step) ?? landDots(step));
    const dots = dotsByStep.get(step).map(projection(width)).map((dot) => `${pathOf([dot])}h0`);
    land = {width, d: dots.join(''), thickness: (step * width) / 360 / 2};
  }
  return h('path', {'d': land.d, 'stroke-width': land.thickness});
}

// The shortest way over the globe: a straight line through it, lifted to the surface. Longitudes go
// on beyond 180, so that the way has no jump.
function greatCircle(from, to, steps = 64) {
  const [a, b] = [from, to].map(({latitude, longitude}) => [
    Math.cos(latitude * radians) * Math.cos(longitude * radians),
    Math.cos(latitude * radians) * Math.sin(longitude * radians),
    Math.sin(latitude * radians),
  ]);
  let longitude = from.longitude;
  return Array.from({length: steps + 1}, (_, i) => {
    const [x, y, z] = a.map((start, axis) => start + ((b[axis] - start) * i) / steps);
    const plain = Math.atan2(y, x) / radians;
    longitude = plain + 360 * Math.round((longitude - plain) / 360);
    return {longitude, latitude: Math.atan2(z, Math.hypot(x, y)) / radians};
  });
}

function linkOf({from, to, ms}, regions, width) {
  const ends = [from, to].map((name) => regions.find((region) => region.name === name))
      .sort((one, other) => (roleOf(other) === 'home') - (roleOf(one) === 'home'));
  const state = ends.some((end) => roleOf(end) === 'dead') ? 'dead'
    : hasFault('cut', [from, to]) ? 'cut' : '';
  const points = greatCircle(...ends).map(projection(width));
  // A link that leaves the map at one edge comes back at the other.
  const turns = new Set([0, Math.floor(points.at(-1).x / width)]);
  const d = [...turns].map((turn) => pathOf(points.map(({x, y}) => ({x: x - turn * width, y}))));
  const middle = points[points.length >> 1];
  return {
    name: `${from} ${to}`, state, d: d.join(''), isOfHome: roleOf(ends[0]) === 'home',
    flows: !state && ms !== null && roleOf(ends[0]) === 'home',
    label: state === 'cut' ? 'cut' : state || ms === null ? '' : span(ms),
    x: Math.min(width - 26, Math.max(26, (middle.x + width) % width)), y: Math.max(10, middle.y),
  };
}

// Puts a label below, above or beside its point, wherever it covers nothing that is `taken`.
function placeLabel({x, y}, text, taken, width) {
  const half = text.length * 4;
  const places = [[0, 32], [0, -26], [half + 14, 4], [-half - 14, 4]].map(([dx, dy]) =>
      ({x: Math.min(width - half, Math.max(half, x + dx)), y: y + dy, half, tall: 13}));
  const place = places.find((each) => taken.every((other) =>
      Math.abs(each.x - other.x) > half + other.half ||
      Math.abs(each.y - other.y) > each.tall + other.tall));
  taken.push(...place ? [place] : []);
  return place;
}

function regionOf(region, point, taken, width) {
  const role = roleOf(region);
  const age = copiesIn(region.name)?.age_ms ?? null;
  const label = placeLabel(point, region.name, taken, width);
  return h('g.region', {class: role, key: region.name},
      h('title', region.name),
      h('circle.halo', {cx: point.x, cy: point.y, r: width < 500 ? 8 : 13}),
      h('circle', {cx: point.x, cy: point.y, r: width < 500 ? 4 : 6}),
      label && [
        h('text.name', {x: label.x, y: label.y - 4}, region.name),
        h('text.age', {x: label.x, y: label.y + 10},
          role !== 'copy' ? role : age !== null && `${span(age)} lag`),
      ]);
}

export function map({regions: all, round_trips: trips}) {
  const regions = all.filter(({latitude}) => latitude !== null);
  if (regions.length === 0) {
    return null;
  }
  const width = document.querySelector('#map')?.clientWidth || 800;
  const viewBox = `0 0 ${width} ${width / aspect}`;
  const isPlaced = (name) => regions.some((region) => region.name === name);
  const links = trips.filter(({from, to}) => isPlaced(from) && isPlaced(to))
      .map((trip) => linkOf(trip, regions, width));
  const areFew = links.length <= linksMax;
  const points = regions.map(projection(width));
  const taken = points.map((point) => ({...point, half: 6, tall: 6}));
  return h('section.card', {'id': 'world', 'aria-label': 'Map'},
      h('div', {'id': 'map', 'aria-hidden': 'true'},
        h('svg.land', {viewBox}, landOf(width)),
        h('svg', {viewBox},
          links.filter((link) => areFew || link.isOfHome || link.state).map((link) =>
            h('g', {'key': link.name, 'data-link': link.name},
              h('path.link', {class: link.state, d: link.d}),
              link.flows && h('path.flow', {d: link.d}),
              areFew && h('text.trip', {class: link.state, x: link.x, y: link.y + 4}, link.label))),
          regions.map((region, i) => regionOf(region, points[i], taken, width)))),
      links.length > 0 && h('p.hint', 'Links take the shortest way over the globe. Dots show ' +
                                      'replication from a home region.'));
}
