// The view "Orphans": the writes that a failover has lost, and what becomes of them.
import {isConfirmed} from './actions.js';
import {ask} from './api.js';
import {h} from './dom.js';
import {live} from './live.js';
import {badge, button, card, data, empty, form, hint, keyLink, loaded, moment, select, table, tabs}
  from './parts.js';
import {number, textOr} from './words.js';

const rules = {
  'newest': 'the later write stays',
  'first-write': 'the lost write is restored',
  'sum': 'lost increments are added',
  'minimum': 'the smaller integer stays',
};
const rowsMax = 200;

// The cluster resolves as many as it can in one request, and says where to go on.
async function resolve(request) {
  const sum = {applied: 0, discarded: 0, open: 0};
  for (let from; from !== null;) {
    const answer = await ask('/v1/orphans/resolve', {json: {...request, from}});
    Object.keys(sum).forEach((name) => sum[name] += answer[name]);
    from = answer.next;
  }
  return `${sum.applied} applied, ${sum.discarded} discarded, ${sum.open} left open.`;
}

const chosenRule = () => document.querySelector('[name=rule]').value;

const buttons = ({id, state}) => ['open', 'resolving'].includes(state) && h('div.buttons',
    button('Apply the rule', () => resolve({id, rule: chosenRule()}), {class: 'apply'}),
    button('Discard', async () => await isConfirmed('Discard this write for good?', 'Discard') &&
        resolve({id, rule: 'discard'}), {class: 'discard'}));

const change = (orphan) => [
  badge(orphan.write), ' ',
  typeof orphan.by === 'number' ? `by ${orphan.by}`
                                : data(textOr(orphan.value, orphan.value_base64)),
  orphan.transaction && hint(`part of transaction ${orphan.transaction}`),
];

const list = (orphans) => table([
  ['Key', ({keyspace, key, key_base64: key64}) =>
    [(key ?? key64) && keyLink(keyspace, key, key64), hint(keyspace)]],
  ['Lost write', change],
  ['Written', ({time, client}) => [moment(time), hint(client)]],
  ['Acknowledged', ({acknowledged, retried}) =>
    [acknowledged, retried === 'maybe' && hint('perhaps retried')]],
  ['State', ({state, note}) =>
    [badge(state, {open: 'warn', resolving: 'warn', applied: 'good'}[state]), hint(note)]],
  ['', buttons, 'actions'],
], orphans, ({id}) => ({key: id}));

function resolver(orphans) {
  const open = orphans.filter(({state, keyspace}) => state === 'open' && keyspace);
  const resolveAll = async ({keyspace, rule}) =>
      await isConfirmed(`Resolve all orphans of ${keyspace} by the rule ${rule}?`, 'Resolve') &&
      resolve({keyspace, rule});
  return [
    form(resolveAll,
         select('Rule', 'rule', Object.keys(rules)),
         open.length > 0 && [
           select('Keyspace', 'keyspace', [...new Set(open.map(({keyspace}) => keyspace))]),
           h('button', 'Resolve all')]),
    hint('If both homes wrote the key: ',
         Object.entries(rules).map(([rule, effect]) => `with ${rule}, ${effect}`).join('; '), '. ',
         'Resolve all leaves doubtful writes open; the button of a row does not.'),
  ];
}

export function orphansView(params) {
  const state = params.state === 'open' ? '&state=open' : '';
  return card('orphans', ['Writes that a failover has lost', tabs('state', [['all'], ['open']])],
      loaded(live(`/v1/orphans?limit=${rowsMax}${state}`, {everyS: 3}), (answer) =>
        [answer.orphans.length === 0
          ? empty(answer.resolved > 0 ? 'All orphans are resolved.' : 'No orphans are listed.',
                  'A region that dies may hold writes that its successor never received. It ' +
                  'lists them when it returns, and you apply or discard them here. The ' +
                  'view Keyspaces tells how much each keyspace could lose.')
          : [resolver(answer.orphans), list(answer.orphans),
             hint(`${number(answer.open)} open, ${number(answer.resolved)} resolved.`,
                  answer.orphans.length === rowsMax && ` ${rowsMax} of them are shown.`)],
         answer.left_out?.length > 0 &&
             hint(`Only a node inside their pin lists those of ${answer.left_out.join(', ')}.`)]));
}
