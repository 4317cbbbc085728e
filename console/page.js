// The page at "/": asks the node that served it once a second, and shows what it says.
import {showFailovers} from './failovers.js';
import {askForLogin, isLoggedIn, startLogin} from './login.js';
import {drawMap} from './map.js';
import {copiesIn, hasFault, look, makeFault, span} from './planet.js';
import {offerRegions, startTrying} from './try.js';

const lookEveryMs = 1000;
const historyLength = 60;
const lateMs = 2000; // Older copies are worth a look.

const find = (selector, within = document) => within.querySelector(selector);
const histories = new Map(); // The ages of each region's copies, newest last.
let planet = null;
let before = null; // What the planet was a look ago.
let isRefused = false; // Then the page stops asking: each refusal is a line of the audit log.

function setText(element, text) {
  if (element.textContent !== text) {
    element.textContent = text; // Else screen readers would say the same again.
  }
}

// One item for each thing, made from a template when it is new.
function items(list, template, things, nameOf) {
  const names = things.map(nameOf);
  if (list.dataset.names !== String(names)) {
    list.dataset.names = names;
    list.replaceChildren(...names.map(() => find(template).content.cloneNode(true)));
  }
  return things.map((thing, i) => [thing, list.children[i]]);
}

function sayWhatFailed(error) {
  setText(find('#verdict'), error.message);
  find('#verdict').className = error.status === 401 ? '' : 'bad';
}

// Unlike the verdict, this stays until the next click.
function act(action) {
  setText(find('#failed'), '');
  action().then(refresh, (error) => setText(find('#failed'), error.message));
}

// A button that makes a fault and, pressed again, takes it back.
function faultButton(button, isOn, make, heal) {
  button.setAttribute('aria-pressed', isOn);
  button.onclick = () => act(isOn ? heal : make);
}

// Requests of clients a second, since the last look. Null if not known yet.
function rateOf(region) {
  const rates = planet.traffic.filter((node) => node.region === region.name).map((node) => {
    const was = before?.traffic.find((each) => each.node === node.node);
    const since = node.reads + node.writes - (was?.reads + was?.writes);
    // A node that did not answer has null, and one that restarted counts from 0.
    return node.reads === null || was?.reads === null ? NaN : Math.max(0, since);
  }).filter((since) => !Number.isNaN(since));
  const seconds = (planet.at - before?.at) / 1000;
  return rates.length === 0 ? null : rates.reduce((sum, each) => sum + each) / seconds;
}

function showHistory(path, ages) {
  const most = Math.max(200, ...ages);
  path.setAttribute('d', ages.map((age, i) =>
      `${i ? 'L' : 'M'}${historyLength - ages.length + i + 1},${19 - (18 * age) / most}`).join(''));
}

function showData(item, region) {
  const copies = copiesIn(region.name, planet.keyspaces);
  const isHome = region.home_of.length > 0;
  const age = copies?.age_ms ?? null;
  const [figure, words] = region.dead ? ['dead', 'its nodes were killed']
    : !region.healthy ? ['unreachable', 'no node responds']
    : isHome ? ['home', 'accepts writes'] : !copies ? ['no replica', '']
    : age === null ? [copies.state, 'lag unknown'] : [span(age), 'max. replication lag'];
  setText(find('.data strong', item), figure);
  const isOdd = copies && !['following', 'silent'].includes(copies.state);
  setText(find('.data span', item), isOdd ? `${words}, ${copies.state}` : words);
  const history = histories.get(region.name) ?? [];
  histories.set(region.name, history);
  if (age !== null) {
    history.push(age);
    history.splice(0, history.length - historyLength);
  }
  showHistory(find('.history path', item), history);
  item.className = region.dead ? 'dead'
    : !region.healthy ? 'down' : age > lateMs ? 'late' : isHome ? 'home' : '';
}

function showRegion(item, region) {
  setText(find('h2', item), region.name);
  setText(find('.place', item), region.place ?? '');
  showData(item, region);
  const rate = rateOf(region);
  setText(find('.rate', item),
          rate === null ? '' : `${Math.round(rate).toLocaleString('en')} requests/s`);
  const nodes = planet.nodes.filter((node) => node.region === region.name);
  find('.nodes', item).replaceChildren(...nodes.map((node) => {
    const state = region.dead ? 'dead' : !node.up ? 'unreachable' : node.clock_is_off ? 'clock skew'
      : node.disk_is_full ? 'disk full' : node.state === 'active' ? 'up' : node.state;
    const shown = document.createElement('li');
    shown.className = state === 'up' ? 'up' : 'trouble';
    shown.textContent = `node ${node.node} ${state}`;
    return shown;
  }));
  const others = planet.regions.map(({name}) => name).filter((name) => name !== region.name);
  find('.buttons', item).hidden = !planet.faults;
  faultButton(find('.cut', item),
              others.every((other) => hasFault(planet.faults, 'cut', [region.name, other])),
              () => makeFault('cut', [region.name]),
              () => Promise.all(others.map((other) => makeFault('heal', [region.name, other]))));
  faultButton(find('.skew', item), hasFault(planet.faults, 'skew', [region.name]),
              () => makeFault('skew', [region.name], '2s'),
              () => makeFault('skew', [region.name], '0s'));
  setText(find('.kill', item), region.dead ? 'Revive' : 'Kill');
  faultButton(find('.kill', item), region.dead,
              () => makeFault('kill', [region.name]), () => makeFault('revive', [region.name]));
}

function showLink(item, link) {
  const ends = [link.from, link.to];
  const isCut = hasFault(planet.faults, 'cut', ends);
  setText(find('.ends', item), ends.join(' – '));
  setText(find('strong', item), isCut ? 'cut' : link.ms === null ? 'unknown' : span(link.ms));
  setText(find('.floor', item), link.floor_ms ? `speed of light: ${span(link.floor_ms)}` : '');
  item.className = isCut ? 'cut' : '';
  find('.buttons', item).hidden = !planet.faults;
  faultButton(find('.cut', item), isCut,
              () => makeFault('cut', ends), () => makeFault('heal', ends));
  faultButton(find('.slow', item), hasFault(planet.faults, 'slow', ends),
              () => makeFault('slow', ends, '300ms'), () => makeFault('slow', ends, '0ms'));
}

function show() {
  setText(find('#verdict'), planet.verdict);
  find('#verdict').className = planet.healthy ? 'good' : 'bad';
  find('#heal').hidden = !planet.faults?.length;
  find('#world').hidden = planet.regions.every((region) => region.latitude === null);
  find('#links').hidden = planet.links.length === 0;
  const regions = items(find('#regions > ul'), '#region', planet.regions, ({name}) => name);
  const links = items(find('#links > ul'), '#link', planet.links, ({from, to}) => `${from} ${to}`);
  regions.forEach(([region, item]) => showRegion(item, region));
  links.forEach(([link, item]) => showLink(item, link));
  showFailovers(planet);
  offerRegions(planet.regions.map((region) => region.name));
  drawMap(find('#map'), planet);
}

async function refresh() {
  const now = await look().catch((error) => error);
  isRefused = Boolean(now?.status);
  find('main').hidden = isRefused;
  if (now instanceof Error) {
    sayWhatFailed(now);
    find('#heal').hidden = true;
    if (now.status === 401 || (isRefused && !isLoggedIn())) {
      askForLogin();
    }
    return;
  }
  if (!now) {
    sayWhatFailed(new Error('The server is not responding; retrying.'));
    return;
  }
  [before, planet] = [planet, now];
  show();
}

async function watch() {
  for (;;) {
    if (!document.hidden && !isRefused) {
      await refresh();
    }
    await new Promise((done) => setTimeout(done, lookEveryMs));
  }
}

find('#heal').onclick = () => act(() => makeFault('heal'));
new ResizeObserver(() => planet && drawMap(find('#map'), planet)).observe(find('#map'));
startLogin();
startTrying();
watch();
