// The view "Charts": the last hour of each node. Nodes keep it, so it needs no Prometheus.
/* global uPlot */
import {poll} from './api.js';
import {status} from './cluster.js';
import {h} from './dom.js';
import {eventList} from './events.js';
import {live} from './live.js';
import {card, hint, loaded, tabs, warning} from './parts.js';
import {linkWith} from './route.js';
import {clock, number, size, span, timeOf} from './words.js';

const stepS = 10; // Between two samples.
const hourS = 3600;
const linesMax = 9; // As many as page.css has colours.
const height = 170;

const rate = (value) => (value < 100 ? `${Number(value.toPrecision(2))}` : number(value));
const micros = (us) => span(us / 1000);
const binarySteps = Array.from({length: 50}, (_, i) => 2 ** i);

// The field of a sample, its title, its words, and the least height of its axis.
const charts = [
  ['requests_per_s', 'Requests a second', rate, 1],
  ['errors_per_s', 'Errors a second', rate, 1],
  ['p99_us', 'Latency', micros, 100],
  ['lag_us', 'Lag behind other regions', micros, 1000],
  ['disk_free_bytes', 'Free disk space', (bytes) => (bytes ? size(bytes) : '0'), 1024],
  ['cpu_cores', 'CPU, in cores', rate, 0.1],
];

const kept = new Map(); // The samples of each node. They stay when it falls silent.

async function fetchSamples(node) {
  const known = kept.get(node) ?? [];
  const {samples} =
      await poll(`/v1/cluster/nodes/${node}/samples?after_s=${known.at(-1)?.at_s ?? 0}`);
  kept.set(node, [...known, ...samples].slice(-hourS / stepS));
}

// Returns the errors of those that did not answer.
const fetchAll = async (nodes) => (await Promise.allSettled(nodes.map(fetchSamples)))
    .flatMap(({reason}, i) => (reason ? [`No new samples of node ${nodes[i]}: ${reason.message}`]
                                      : []));

// A canvas knows no variables of CSS, so the element resolves them.
function colourOf(element, name) {
  element.style.color = `var(--${name})`;
  const {color} = getComputedStyle(element);
  element.style.color = '';
  return color;
}

function markFailovers(plot, colour) {
  const {ctx, bbox} = plot;
  ctx.save();
  Object.assign(ctx, {strokeStyle: colour, lineWidth: devicePixelRatio});
  ctx.setLineDash([4, 4]);
  ctx.beginPath();
  for (const x of plot.failovers?.map((at) => plot.valToPos(at, 'x', true)) ?? []) {
    if (x >= bbox.left && x <= bbox.left + bbox.width) {
      ctx.moveTo(x, bbox.top);
      ctx.lineTo(x, bbox.top + bbox.height);
    }
  }
  ctx.stroke();
  ctx.restore();
}

function optionsFor(element, [field, , words, least], nodes) {
  const colour = (name) => colourOf(element, name);
  const line = {stroke: colour('edge'), width: 1};
  const axis = {stroke: colour('soft'), grid: line, ticks: {show: false}, font: '11px system-ui'};
  const alarm = colour('bad');
  // Away from the pointer, the legend has the latest values. The last step may still be on its way.
  const legend = (text) => (plot, value, series, index) => {
    const shown = index !== null ? value : plot.data[series].slice(-2).findLast(Number.isFinite);
    return (shown ?? null) === null ? '–' : text(shown);
  };
  return {
    width: element.clientWidth,
    height,
    padding: [8, 24, 0, 0],
    cursor: {y: false, drag: {x: false}, sync: {key: 'charts'}},
    legend: {markers: {width: 0, fill: (plot, i) => plot.series[i].stroke()}},
    scales: {y: {range: (plot, min, max) => [0, Math.max(least, 1.1 * max)]}},
    axes: [
      {...axis, size: 24, space: 70, incrs: [60, 120, 300, 600, 1200],
       values: (plot, all) => all.map((at) => clock(at * 1000).slice(-8, -3))},
      {...axis, size: 66, values: (plot, all) => all.map(words),
       ...(field === 'disk_free_bytes' && {incrs: binarySteps})},
    ],
    series: [
      {label: 'at', value: legend((at) => clock(at * 1000))},
      ...nodes.map((node, i) => ({
        label: `node ${node}`, stroke: colour(`line-${i}`), width: 1.5, value: legend(words),
        // A sample without neighbours makes no line, and would not be seen.
        points: {show: false, size: 4, fill: colour(`line-${i}`), filter: (plot, series) =>
          plot.data[series].flatMap((value, at, all) =>
            (value !== null && (all[at - 1] ?? all[at + 1] ?? null) === null ? [at] : []))},
      })),
    ],
    hooks: {draw: [(plot) => markFailovers(plot, alarm)]},
  };
}

const plots = new Map(); // By field: {plot, element, looks, shows}. uPlot listens until destroyed.

function plotInto(element, chart, {nodes, times, failovers}) {
  const [field] = chart;
  const looks = JSON.stringify([nodes, element.clientWidth, getComputedStyle(element).color]);
  const shows = JSON.stringify([times[0], failovers, nodes.map((it) => kept.get(it)?.at(-1))]);
  const old = plots.get(field);
  const isSame = old?.element === element && old.looks === looks;
  if (isSame && old.shows === shows) {
    return;
  }
  const data = [times, ...nodes.map((node) => {
    const byTime = new Map(kept.get(node)?.map((sample) => [sample.at_s, sample[field]]));
    return times.map((at) => byTime.get(at) ?? null);
  })];
  if (!isSame) {
    old?.plot.destroy();
  }
  const plot = isSame ? old.plot : new uPlot(optionsFor(element, chart, nodes), data, element);
  plot.failovers = failovers;
  plot.setData(data);
  plots.set(field, {plot, element, looks, shows});
}

function chartCard([field, title, ...rest], params, shown) {
  const isLatency = field === 'p99_us';
  const chart = [isLatency && params.latency === 'median' ? 'p50_us' : field, title, ...rest];
  const choices = isLatency && tabs('latency', [['p99', '99th percentile'], ['median']]);
  return card(field, [title, choices],
      h('div.plot', {key: chart[0], draw: (element) => plotInto(element, chart, shown)}));
}

export function chartsView(params) {
  const all = status().data.nodes;
  const regions = [...new Set(all.map(({region}) => region))];
  const fitting = all.filter(({node, region}) => region === (params.region ?? region) &&
                             `${node}` === (params.node ?? `${node}`)).map(({node}) => node);
  const from = Number(params.from) || 0;
  const nodes = fitting.slice(from, from + linesMax);
  const source = live(JSON.stringify(['samples', nodes]), {everyS: 3, load: () => fetchAll(nodes)});
  const latest = Math.max(0, ...nodes.map((node) => kept.get(node)?.at(-1)?.at_s ?? 0)) ||
      Math.floor(Date.now() / 1000 / stepS) * stepS;
  const steps = ({5: 300, 15: 900}[params.minutes] ?? hourS) / stepS;
  const shown = {
    nodes,
    times: Array.from({length: steps}, (_, i) => latest - (steps - 1 - i) * stepS),
    failovers: eventList('failover').data?.events.map(({time}) => timeOf(time) / 1000) ?? [],
  };
  return [
    h('div.title', {id: 'shown'},
      params.node ? h('a', {href: linkWith({node: null})}, 'Show all nodes')
        : regions.length > 1 &&
          tabs('region', [['all', 'all regions'], ...regions.map((it) => [it])]),
      fitting.length > linesMax && [
        `Nodes ${from + 1} to ${from + nodes.length} of ${fitting.length}`,
        h('a', {href: linkWith({from: from + linesMax < fitting.length && from + linesMax})},
          'Next')],
      tabs('minutes', [[60, '1 hour'], [15, '15 min'], [5, '5 min']])),
    loaded(source, (errors) => [
      errors.map((error) => warning(error)),
      h('div.charts-grid', {key: 'grid'}, charts.map((chart) => chartCard(chart, params, shown))),
      hint('Each node takes a sample every 10 seconds, and forgets them when it restarts. ',
           'A dashed red line is a failover.'),
    ]),
  ];
}
