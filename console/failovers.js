// Shows how each keyspace is protected, the time line of failovers, and the keys that diverged.
import {restore, span} from './planet.js';

const eventsMax = 8;

// A home that is cut off acknowledges writes until its permission ends.
function growthOf({rpo_cut_off_ms: ms, rpo_cut_off_writes: writes}) {
  const count = writes ? ` (about ${writes} writes)` : '';
  return ms ? ` If the home is cut off, the loss can grow to ${span(ms)}${count}.` : '';
}

function lossOf({rpo_ms: ms, rpo_writes: writes}) {
  const count = writes === null ? '' : ` (${writes} ${writes === 1 ? 'write' : 'writes'})`;
  return ms === null ? 'The possible data loss is unknown.'
    : ms === 0 ? 'A failover loses nothing.'
    : `A failover loses at most the last ${span(ms)}${count}.`;
}

function keyspaceRow(keyspace) {
  const {name, protection, home, standbys} = keyspace;
  const standby = standbys.length > 0 ? `, standby ${standbys.join(' and ')}` : '';
  const loss = protection === 'one region' ? 'No other region has a replica.'
    : lossOf(keyspace) + growthOf(keyspace);
  return {tone: {protected: 'good', async: '', 'one region': ''}[protection] ?? 'bad',
          title: `${name}: ${protection}`,
          text: `Home ${home}${standby}. ${loss}`};
}

function failoverRow(failover) {
  const {keyspace, cause, from, to, state, settled, partitions, lossy} = failover;
  const clock = (moment) => new Date(moment).toLocaleTimeString('en-GB');
  const why = cause === 'planned' ? 'An operator requested it.'
    : cause === 'old disk' ? `${from} was started on an older copy of its disk.`
    : cause === 'cannot write' ? `${from} could not write to its disks.`
    : `${from} was unreachable for ${span(failover.silent_ms)}.`;
  const quorum = failover.quorum_kept_until;
  const loss = lossy === 0 && !quorum ? 'Nothing was lost.'
    : lossy === 0 && failover.unverified
      ? `Writes after ${clock(quorum)} may be lost: those at write level quorum, and all others if ` +
        'the standby was started on an old disk.'
    : lossy === 0 ? `Nothing was lost, unless written at level quorum after ${clock(quorum)}.`
    : failover.kept_until === null ? 'Any write may be lost.'
    : `Writes after ${clock(failover.kept_until)} may be lost.`;
  const outcome = state === 'finished' ? `The failover took ${span(failover.took_ms)}. ${loss}`
    : `It is ${state}: ${settled} of ${partitions} partitions have moved.`;
  return {tone: state !== 'finished' ? '' : lossy > 0 ? 'bad' : 'good',
          title: `${clock(failover.decided)} ${keyspace}: ${from} → ${to ?? '…'}`,
          text: `${why} ${outcome}`};
}

function divergedRow({keyspace, key, rule, regions, losers, last}) {
  const shown = ({text}) => (text === undefined ? '(binary)' : text.slice(0, 40));
  const side = ({value, type, region}) =>
      `${type === 'none' ? 'a removal' : shown(value) || `a ${type}`} (${region})`;
  const outcome = losers > 0 ? `${side(last.loser)} lost to ${side(last.winner)}.`
    : rule === 'differs' ? 'The regions differ; see distkv conflicts list.' : 'Nothing was lost.';
  return {tone: last ? 'bad' : 'good',
          title: `${keyspace}: ${shown(key)}, ${rule}${losers > 1 ? `, ${losers} losers` : ''}`,
          text: `Written in ${regions.join(' and ')}. ${outcome} `,
          loser: losers > 0 && [keyspace, last.id]};
}

function restoreButton(loser) {
  const button = Object.assign(document.createElement('button'), {textContent: 'Restore'});
  button.onclick = async () => button.replaceWith(
      await restore(...loser).then(() => 'Restored.', ({message}) => `Not restored: ${message}`));
  return button;
}

function showRows(section, rows) {
  section.hidden = rows.length === 0;
  if (section.dataset.shown === JSON.stringify(rows)) {
    return;
  }
  section.dataset.shown = JSON.stringify(rows);
  section.querySelector('ul').replaceChildren(...rows.map(({tone, title, text, loser}) => {
    const item = Object.assign(document.createElement('li'), {className: tone});
    item.append(Object.assign(document.createElement('strong'), {textContent: title}), text);
    item.append(loser ? restoreButton(loser) : '');
    return item;
  }));
}

export function showFailovers({protections, failovers, diverged}) {
  const worstFirst = [...diverged].sort((one, other) => other.losers - one.losers);
  showRows(document.querySelector('#conflicts'), worstFirst.slice(0, eventsMax).map(divergedRow));
  showRows(document.querySelector('#protection'), protections.map(keyspaceRow));
  showRows(document.querySelector('#failovers'),
           failovers.slice(-eventsMax).reverse().map(failoverRow));
}
