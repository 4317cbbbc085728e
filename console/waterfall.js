// The waterfall of one request: a row for each step, with a bar on the request's time axis.
import {h} from './dom.js';
import {badge, facts, hint, moment} from './parts.js';
import {span} from './words.js';

const micros = (us) => span(us / 1000);
const percent = (part, whole) => `${(100 * part) / Math.max(1, whole)}%`;

// The stretches [from, to] of a step that no step within it covers.
function ownStretches(steps, index) {
  const step = steps[index];
  const stretches = [];
  let from = step.start_us;
  for (const inner of steps.slice(index + 1)) {
    if (inner.depth <= step.depth) {
      break;
    }
    stretches.push([from, inner.start_us]);
    from = Math.max(from, inner.start_us + inner.took_us);
  }
  return [...stretches, [from, step.start_us + step.took_us]].filter(([a, b]) => b > a);
}

function bar(steps, index, total) {
  const step = steps[index];
  const place = (from, to) => ({left: percent(from, total), width: percent(to - from, total)});
  return h('div.track', {'aria-hidden': 'true'},
      h('span.whole', {style: place(step.start_us, step.start_us + step.took_us)}),
      ownStretches(steps, index).map(([from, to]) => h('span.own',
          {style: {...place(from, to), '--light': percent(step.light_us, step.own_us)}})));
}

const row = (step, index, {steps, total_us: total}) => h('li', {style: {'--depth': step.depth}},
    h('div.step',
      h('span.layer', step.layer), ' ', step.decision, ' ',
      step.node !== steps[index - 1]?.node && badge(`${step.region}, node ${step.node}`),
      hint(step.reason),
      step.stamp && hint('timestamp ', h('code', step.stamp.replace(/^.*T/, '')))),
    bar(steps, index, total),
    h('div.number', micros(step.own_us), step.light_us > 0 &&
      hint(`${micros(step.light_us)} light`)));

export function waterfall(request) {
  const {command, keyspace, region, node, total_us: total, light_us: light} = request;
  return h('section.card.opened', {id: 'waterfall'},
      h('div.title', h('h2', `${command} in ${keyspace}`), h('code.hint', request.id)),
      request.error && h('p.error', request.error),
      facts([
        ['Total', micros(total)],
        ['Light in glass', `${micros(light)}, ${Math.round((100 * light) / (total || 1))} %`],
        ['Received by', `${region}, node ${node}`],
        ['Began', moment(request.began)],
      ]),
      h('ol.steps', request.steps.map((step, index) => row(step, index, request))),
      h('p.hint.legend', h('span.light', 'light in glass'), h('span.own', 'other time of a step'),
        h('span.whole', 'steps within it')));
}
