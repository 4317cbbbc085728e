// The scenarios of a planet of `distkv dev`. A run shows here also if the command line started it.
import {ask} from './api.js';
import {faults} from './cluster.js';
import {h, redraw} from './dom.js';
import {live} from './live.js';
import {badge, button, card, form, hint, loaded, select} from './parts.js';

const path = '/v1/dev/scenarios';
const tones = {running: 'info', passed: 'good', failed: 'bad', fault: 'warn'};
let chosen = null;

const start = (name) => ask(path, {json: {name}});
const stop = () => ask(path, {method: 'DELETE'});

// The button in the header: it starts the shop, or stops whatever runs.
export function shopButton() {
  const list = faults() && live(path).data;
  return list && (list.run?.state === 'running'
    ? button(`Stop ${list.run.name}`, stop, {id: 'shop', class: 'running'})
    : button('Start the shop', () => start('shop'),
             {id: 'shop', class: 'main', title: 'A small shop as load, until you stop it'}));
}

function chooser(offered) {
  const scenario = offered.find(({name}) => name === chosen) ?? offered[0];
  const onchange = ({target}) => {
    chosen = target.value;
    redraw();
  };
  return [
    form(({name}) => start(name),
         select('Scenario', 'name', offered.map(({name}) => name),
                {value: scenario.name, onchange}),
         h('button', 'Play')),
    hint(scenario.summary),
  ];
}

// The box is reversed in page.css, so it stays scrolled to the latest line.
const story = ({name, state, lines}) => [
  h('p.title', {key: 'run'}, h('strong', name), badge(state, tones[state])),
  h('div.latest', h('ol.events', {role: 'log'}, lines.map(({at_ms: ms, kind, text}) =>
    h('li', {class: tones[kind] ?? kind},
      h('time', `${(ms / 1000).toFixed(1)} s`),
      h('div', ['passed', 'failed'].includes(kind) && h('strong', `${kind}: `), text))))),
];

export const scenarios = () => faults() && card('scenarios', 'Scenarios',
    loaded(live(path), ({scenarios: offered, run}) =>
      [run?.state !== 'running' && chooser(offered), run && story(run)]));
