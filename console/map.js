// The map: land as dots, regions at their places, and the links between them.
import {landDots} from './land.js';
import {copiesIn, hasFault, span} from './planet.js';

const slowdown = 20; // Dots on links are so much slower than data.
const dotGap = 18;   // Pixels between them, as in page.css.
const northMost = 80;

function element(name, attributes, text = '') {
  const made = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) {
    made.setAttribute(key, value);
  }
  made.textContent = text;
  return made;
}

// From degrees to pixels, so that all regions are well inside.
function projection(regions, width) {
  const margin = width < 500 ? 34 : 32;
  const longitudes = regions.map((region) => region.longitude);
  const west = Math.max(-180, Math.min(...longitudes, -60) - margin);
  const east = Math.min(180, Math.max(...longitudes, 60) + margin);
  const scale = width / (east - west);
  return {scale, place: ({longitude, latitude}) =>
      ({x: (longitude - west) * scale, y: (northMost - latitude) * scale})};
}

function drawLand(svg, {scale, place}) {
  const step = Math.max(1.8, 5 / scale);
  const dots = landDots(step).map(place).map(({x, y}) => `M${x.toFixed(1)},${y.toFixed(1)}h0`);
  svg.append(element('path', {
    class: 'land', d: dots.join(''), 'stroke-width': step * scale * 0.5,
  }));
}

// A bow to the north; to the south if it would pass above another region.
function curve(from, to, others) {
  const [west, east] = from.x < to.x ? [from, to] : [to, from];
  const passes = others.some(({x}) => x > west.x + 1 && x < east.x - 1);
  const bend = passes ? -0.45 : 0.32;
  const top = {x: (from.x + to.x) / 2 + (east.y - west.y) * bend,
               y: (from.y + to.y) / 2 - (east.x - west.x) * bend};
  return {path: `M${from.x},${from.y}Q${top.x},${top.y} ${to.x},${to.y}`,
          middle: {x: (from.x + to.x) / 4 + top.x / 2, y: (from.y + to.y) / 4 + top.y / 2}};
}

function drawLink(svg, link, places, planet) {
  const ends = [link.from, link.to];
  const isHome = (name) => planet.keyspaces.some((keyspace) => keyspace.home === name);
  const [from, to] = isHome(link.to) && !isHome(link.from) ? ends.reverse() : ends;
  const others = [...places].filter(([name]) => !ends.includes(name)).map(([, place]) => place);
  const {path, middle} = curve(places.get(from), places.get(to), others);
  const isCut = hasFault(planet.faults, 'cut', ends);
  if (planet.regions.some(({name, dead}) => dead && ends.includes(name))) {
    svg.append(element('path', {class: 'link dead', d: path}));
    return;
  }
  const line = element('path', {class: isCut ? 'link cut' : 'link', d: path});
  svg.append(line);
  if (!isCut && link.ms !== null && isHome(from)) {
    const dots = element('path', {class: 'flow', d: path});
    svg.append(dots);
    const trip = (link.ms / 2) * slowdown;
    dots.style.animationDuration = `${Math.max(50, (trip * dotGap) / line.getTotalLength())}ms`;
    dots.style.animationDelay = `-${performance.now()}ms`; // It goes on where it was.
  }
  const text = isCut ? 'cut' : link.ms === null ? '?' : span(link.ms);
  svg.append(element('text', {class: isCut ? 'trip cut' : 'trip', ...middle, dy: '0.35em'}, text));
}

function drawRegion(svg, region, {x, y}, planet) {
  const copies = copiesIn(region.name, planet.keyspaces);
  const isHome = region.home_of.length > 0;
  const state = region.dead ? 'dead' : !region.healthy ? 'down' : isHome ? 'home' : 'copy';
  const age = copies && copies.age_ms !== null ? `${span(copies.age_ms)} lag` : '';
  svg.append(element('circle', {class: `halo ${state}`, cx: x, cy: y, r: 13}),
             element('circle', {class: `region ${state}`, cx: x, cy: y, r: 6}),
             element('text', {class: 'name', x, y: y + 29}, region.name),
             element('text', {class: 'age', x, y: y + 44},
                     region.dead ? 'dead' : !region.healthy ? 'unreachable' : isHome ? 'home' : age));
}

// Draws everything anew where the map, or what it shows, has changed.
export function drawMap(svg, planet) {
  const regions = planet.regions.filter((region) => region.latitude !== null);
  const width = svg.clientWidth;
  if (width === 0) {
    return; // It is hidden.
  }
  const view = projection(regions, width);
  const places = new Map(regions.map((region) => [region.name, view.place(region)]));
  const land = `${width} ${[...places.keys()]}`;
  if (svg.dataset.land !== land) {
    svg.dataset.land = land;
    svg.replaceChildren();
    drawLand(svg, view);
    svg.append(element('g', {}));
  }
  const shown = JSON.stringify([planet.regions, planet.links, planet.keyspaces, planet.faults]);
  if (svg.dataset.shown === shown + land) {
    return;
  }
  svg.dataset.shown = shown + land;
  const layer = svg.lastElementChild;
  layer.replaceChildren();
  for (const link of planet.links.filter(({from, to}) => places.has(from) && places.has(to))) {
    drawLink(layer, link, places, planet);
  }
  for (const region of regions) {
    drawRegion(layer, region, places.get(region.name), planet);
  }
}
