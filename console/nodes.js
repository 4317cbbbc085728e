// The view "Nodes": what each node runs and uses, and the buttons that drain and remove it.
import {isConfirmed} from './actions.js';
import {ask} from './api.js';
import {status, troubleOf} from './cluster.js';
import {h} from './dom.js';
import {live} from './live.js';
import {badge, button, card, hint, loaded, meter, table, warning} from './parts.js';
import {linkTo} from './route.js';
import {count, number, size, span} from './words.js';

const dayS = 86_400;
const expiresSoonS = 30 * dayS; // From then on the verdict warns too.

const alarm = (text, tone) => (tone ? h('span.alarm', {class: tone}, text) : text);
const toneAt = (share) => (share > 0.95 ? 'bad' : share > 0.8 ? 'warn' : null);

const gauge = (used, most, text, below, tone = toneAt(used / most)) =>
    [alarm(text, tone), meter(most > 0 ? Math.min(1, used / most) : 0, tone), hint(below)];

// A cell of what only the node itself can say.
const told = (cell) => (node) => (node.vitals ? cell(node.vitals, node) : hint('–'));

const cpu = ({cpu_cores: cores, threads}) =>
    gauge(cores, threads, `${cores.toFixed(2)} cores`, count(threads, 'event loop'));

const memory = ({memory_bytes: used, memory_limit_bytes: most}) =>
    gauge(used, most, size(used), `of ${size(most)}`);

const disk = ({disk_used_bytes: used, disk_free_bytes: free}, {seen}) =>
    gauge(seen.disk_is_full ? 1 : used, seen.disk_is_full ? 1 : used + free, `${size(free)} free`,
          `${size(used)} used`);

const files = ({open_files: open, open_files_max: most}) =>
    [alarm(number(open), toneAt(open / most)), hint(`of ${number(most)}`)];

function certificate({certificate_expires_in_s: leftS, insecure}) {
  return leftS === null ? insecure ? alarm('insecure', 'warn') : hint('no TLS')
    : leftS < 0 ? alarm('expired', 'bad')
    : alarm(`${span(leftS * 1000)} left`, leftS < expiresSoonS && 'warn');
}

const offset = ({clock_offset_us: us, clock_is_off: isOff}) => (us === null ? hint('–')
  : alarm(us === 0 ? '0' : `${us < 0 ? '−' : '+'}${span(Math.abs(us) / 1000)}`, isOff && 'bad'));

function stateOf({state, seen, vitals}) {
  const trouble = troubleOf(seen);
  return [
    trouble && badge(trouble, 'bad'), ' ',
    state !== 'active' ? badge(isDrained(seen) ? 'drained' : state, 'info')
                       : !trouble && badge('up', 'good'),
    hint(vitals ? `started ${span(vitals.up_s * 1000)} ago`
      : !seen.up && seen.heard_ms_ago !== undefined && `for ${span(seen.heard_ms_ago)}`),
  ];
}

const isDrained = ({state, replicas, leaving}) => state === 'draining' && replicas + leaving === 0;

// Asks, calls a route of the node, and returns the words for the notice.
const order = (question, yes, path, method, done) => async () =>
    await isConfirmed(question, yes) && await ask(`/v1/cluster/nodes/${path}`, {method}) && done;

const buttons = ({node, state, seen}) => h('div.buttons',
    state === 'active' && seen.up && button('Drain', order(
        `Move all replicas off node ${node}? It keeps serving meanwhile, and you can undo this.`,
        'Drain', `${node}/drain`, 'POST', `Node ${node} is being drained.`), {class: 'drain'}),
    state === 'draining' && button('Undrain', async () => {
      await ask(`/v1/cluster/nodes/${node}/undrain`, {method: 'POST'});
      return `Node ${node} takes replicas again.`;
    }, {class: 'undrain'}),
    isDrained(seen) ? button('Remove', order(
        `Remove node ${node} from the cluster? It can come back only with an empty disk.`,
        'Remove', node, 'DELETE', `Node ${node} is removed.`), {class: 'remove danger'})
    : !seen.up && button('Remove', order(
        `Remove node ${node}, and give up its ${count(seen.replicas, 'replica')} for good? Do ` +
        'this only if its disk is lost. Data that no other node has is lost with it.',
        'Remove for good', `${node}?forced=true`, 'DELETE', `Node ${node} is removed.`),
        {class: 'remove danger'}));

const list = (nodes) => table([
  ['Node', ({node, region, seen}) => [
    h('a', {href: linkTo('charts', {node}), title: seen.http}, `node ${node}`),
    hint(region, seen.rack && `, ${seen.rack}`)]],
  ['State', stateOf],
  ['Version', ({version}) => version],
  ['CPU', told(cpu)],
  ['Memory', told(memory)],
  ['Disk', told(disk)],
  ['Files', told(files), 'number'],
  ['Replicas', ({replicas, seen: {coming, leaving}}) => [
    number(replicas), hint(coming > 0 && `+${coming} `, leaving > 0 && `−${leaving}`)], 'number'],
  ['Leaders', ({leaders}) => number(leaders), 'number'],
  ['Clock', offset, 'number'],
  ['Certificate', told(certificate)],
  ['', buttons, 'actions'],
], nodes, ({node, seen}) =>
  ({'key': node, 'data-node': node, 'class': troubleOf(seen) && 'trouble'}));

export function nodesView() {
  const {nodes: known, healing} = status().data;
  const withStatus = (nodes) => nodes
      .map((each) => ({...each, seen: known.find(({node}) => node === each.node)}))
      .filter(({seen}) => seen);
  return card('nodes', count(known.length, 'node'),
      loaded(live('/v1/cluster/nodes', {everyS: 2}), ({nodes, answered_by: here}) => [
        list(withStatus(nodes)),
        known.map(({node, stays_because: why}) => why && warning(`Node ${node} stays: ${why}`)),
        healing?.notes.map((note) => warning(note)),
        hint(`Clocks are compared with that of node ${here}, which has answered. `,
             'To add a node, run ', h('code', 'distkv cluster add'), '.'),
      ]));
}
