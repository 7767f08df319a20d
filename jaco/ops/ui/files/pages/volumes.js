// The list of volumes, and the page of all copies that have one name.

import {optional, read} from '../core/api.js';
import {toast} from '../core/dialog.js';
import {h} from '../core/dom.js';
import {age, duration, messageOf, moment, plain, size} from '../core/format.js';
import {compareText, listCard} from '../core/list.js';
import {live} from '../core/live.js';
import {can} from '../core/session.js';
import {badge, button, card, crumbs, facts, gauge, heading, link, notice, table, toolbar} from '../core/widgets.js';

import {problemList} from './health.js';
import {qualified} from './job_model.js';
import {adopt, ADOPTION_VERBS, backUp, cancelOperation, isUnfinished, move, readRepositories, restore, setStandby} from './volume_actions.js';

const FINISHED_SHOWN = 5;
/** @type {Record<string, string>} */
const TONES = {
  missing: 'bad',
  found: 'warn',
  standby: 'info',
  incoming: 'info'
};

/** @param {any} copy */
function volumePath({Name, ID, Namespace}) {
  return `volumes/${encodeURIComponent(Name || ID)}@${Namespace}`;
}

/** @param {any} copy */
function volumeLink(copy) {
  return link(
      volumePath(copy),
      copy.Name ? qualified(copy.Name, copy.Namespace) :
                  `Unnamed ${copy.ID.slice(0, 8)}`);
}

/** @param {any} place */
function nodeLink({NodeID, NodeName}) {
  return NodeName ? link(`clients/${NodeID}`, NodeName) : 'A purged node';
}

/** @param {any} copy */
function stateOf({Deleting, Missing, Copy, State}) {
  if (Deleting) return 'erasing';
  if (Missing) return 'missing';
  return Copy === 'current' ? State : Copy;
}

/** @param {any} copy */
function stateBadge(copy) {
  return badge(TONES[stateOf(copy)] ?? stateOf(copy), stateOf(copy));
}

/** @param {string} error */
function reason(error) {
  return error && h('small', {class: 'reason'}, plain(error));
}

/**
 * Shows the last success and any later failure of one kind of operation.
 * @param {{Statuses: any[]?}} owner
 * @param {string} kind
 */
function lastOutcome({Statuses}, kind) {
  const lines =
      (Statuses ?? [])
          .filter(({Kind}) => Kind === kind)
          .map(
              (one) =>
                  h('div', {}, one.SuccessTime ? age(one.SuccessTime) : 'Never',
                    one.Repository && plain(` in ${one.Repository}`),
                    reason(one.Error)));
  if (lines.length > 0) return lines;
  return kind === 'backup' ? 'None of this copy' : 'Never';
}

/**
 * @param {any} volume
 * @param {any[]} copies
 */
function standbyView(volume, copies) {
  if (!volume.Standby) return 'None';
  const copy = copies.find(
      (one) => one.OriginID === volume.OriginID && stateOf(one) === 'standby');
  const refresh =
      volume.Statuses?.find((/** @type {any} */ {Kind}) => Kind === 'refresh');
  return [
    copy ? age(copy.DataTime) : 'No copy yet', ' on ',
    nodeLink(copy ?? volume.Standby), reason(refresh?.Error)
  ];
}

/**
 * Returns a button if the user may start operations in the owner's namespace.
 * @param {string} text
 * @param {any} owner
 * @param {(owner: any) => Promise<any>} action
 */
function actionButton(text, owner, action) {
  return can('host-volume-create', owner.Namespace) && !owner.Deleting &&
      button(text,
             () => action(owner).catch((error) => toast(messageOf(error))));
}

/** @param {any} one An operation. */
function operationRow(one) {
  const {Phase, BytesDone, BytesTotal, Namespace} = one;
  const runs = isUnfinished(one);
  /** @type {any[]} */
  const items = one.Items ?? [];
  return [
    [one.Kind.replace('_', ' '), h('small', {}, one.ID.slice(0, 8))],
    items.map(({Name}) => h('div', {}, volumeLink({Name, Namespace}))),
    [
      badge(
          runs                 ? 'info' :
              Phase === 'done' ? 'good' :
                                 'bad',
          Phase),
      runs && BytesTotal > 0 &&
          gauge(
              BytesDone, BytesTotal,
              `${size(BytesDone)} of ${size(BytesTotal)}`),
      reason(one.Error || (one.Warning && `Warning: ${one.Warning}`))
    ],
    nodeLink(one),
    age(one.CreateTime),
    runs && Phase !== 'switching' && (!one.Scheduled || can('operator')) &&
        actionButton('Stop', one, cancelOperation),
  ];
}

/** @param {any[]} operations */
function operationsCard(operations) {
  const all = operations.filter(({Kind}) => Kind !== 'list')
                  .sort((a, b) => b.CreateIndex - a.CreateIndex);
  const finished = all.filter(
      (one) => !isUnfinished(one) && (!one.Scheduled || one.Warning));
  const shown =
      [...all.filter(isUnfinished), ...finished.slice(0, FINISHED_SHOWN)];
  return shown.length > 0 &&
      card('Operations',
           table(
               ['Operation', 'Volumes', 'Status', 'Node', 'Started', ''],
               shown.map(operationRow)));
}

/** @param {any} one A repository. */
function repositoryRow(one) {
  /** @type {string[]} */
  const unrestored = one.Unrestored ?? [];
  return [
    one.Name, one.Location,
    one.Interval ? `Every ${duration(one.Interval / 1e6)}` : 'On request',
    lastOutcome(one, 'prune'), unrestored.map((full) => {
      const [Namespace, Name] = full.split('/');
      if (Namespace === '*') return h('div', {}, 'More than can be listed');
      if (Name === '*') return h('div', {}, `Perhaps more of ${Namespace}`);
      return h('div', {}, volumeLink({Name, Namespace}));
    })
  ];
}

/**
 * @param {string} namespace
 * @return {Promise<Record<'copies'|'operations'|'problems', any[]>>}
 */
async function readVolumes(namespace) {
  const [copies, operations, overview] = await Promise.all([
    read('volumes/copies', {namespace}),
    read('volumes/operations', {namespace}),
    optional(read('cluster/overview')),
  ]);
  return {copies, operations, problems: overview?.problems ?? []};
}

/**
 * Lists the volumes in use, found data, and the copies of all other names.
 * @param {any[]} copies
 * @return {import('../core/list.js').List}
 */
function volumeList(copies) {
  const used =
      new Set(copies.filter(({Copy}) => Copy === 'current').map(volumePath));
  const items = copies.filter(
      (one) => ['current', 'found'].includes(one.Copy) ||
          !used.has(volumePath(one)));
  return {
    noun: 'volumes',
    items: items.sort((a, b) => compareText(a.Name, b.Name)),
    text: (one) => `${one.Name} ${one.ID}`,
    filters: {
      namespace: (one) => one.Namespace,
      node: (one) => one.NodeName,
      state: stateOf
    },
    columns: ['Name', 'State', 'Node', 'Last backup', 'Standby copy'],
    row: (one) =>
        [volumeLink(one), stateBadge(one), nodeLink(one),
         one.Copy === 'current' && lastOutcome(one, 'backup'),
         one.Copy === 'current' && standbyView(one, copies)],
  };
}

/** @type {import('../router.js').Page} */
export function volumesPage(root, place, signal) {
  root.append(heading('Volumes'));
  const load = () => Promise.all([readVolumes('*'), readRepositories()]);
  const columns = ['Name', 'Location', 'Backups', 'Last check', 'Not restored'];
  return live(root, signal, load, ([volumes, repositories], redraw) => {
    const {copies, operations, problems} = volumes;
    return [
      problemList(
          problems.filter((one) => one.link?.startsWith('/ui/volumes'))),
      operationsCard(operations.filter(isUnfinished)),
      listCard(volumeList(copies), redraw),
      repositories &&
          card(
              'Backup repositories',
              table(columns, repositories.map(repositoryRow))),
    ];
  });
}

/**
 * @param {any} volume
 * @param {any[]} copies
 */
function currentCard(volume, copies) {
  const actions = toolbar(
      actionButton('Back up', volume, backUp),
      actionButton('Restore', volume, restore),
      actionButton('Move', volume, move),
      actionButton('Set standby', volume, setStandby));
  const values = {
    'State': stateBadge(volume),
    'Node': nodeLink(volume),
    'Last backup': lastOutcome(volume, 'backup'),
    'Standby copy': standbyView(volume, copies),
    'Created': age(volume.CreateTime),
    'Path': volume.HostPath,
  };
  return card(
      [`Current copy ${volume.ID.slice(0, 8)}`, actions], facts(values));
}

/** @param {any[]} copies */
function otherCopiesCard(copies) {
  const others = copies.filter(({Copy}) => Copy !== 'current');
  const recency = (/** @type {any} */ one) => one.DataTime || Number.MAX_VALUE;
  const rows = others.sort((a, b) => recency(b) - recency(a)).map((one) => {
    const verb = ADOPTION_VERBS[stateOf(one)];
    return [
      h('span', {class: 'mono', title: one.HostPath}, one.ID.slice(0, 8)),
      stateBadge(one), nodeLink(one),
      one.UseTime ? h('span', {}, age(one.UseTime), ' or later') :
                    age(one.DataTime),
      age(one.ExpireTime),
      verb && actionButton(verb, one, () => adopt(one, copies))
    ];
  });
  return card(
      'Other copies',
      table(['Copy', 'State', 'Node', 'Data from', 'Erased', ''], rows));
}

/** @param {any[]} copies */
function historyCard(copies) {
  // A copy inherits the events of the copy that it was made from.
  const events = new Map();
  for (const copy of copies) {
    for (const one of copy.History ?? []) {
      events.set(`${one.Time} ${one.Message}`, one);
    }
  }
  const rows = [...events.values()]
                   .sort((a, b) => a.Time - b.Time)
                   .reverse()
                   .map((one) => [moment(one.Time), one.Message]);
  return card(
      'History', table(['Time', 'Event'], rows, 'There are no events.'));
}

/** @type {import('../router.js').Page} */
export function volumePage(root, {id, namespace}, signal) {
  return live(root, signal, () => readVolumes(namespace), (all) => {
    const Name = all.copies.find(({ID}) => ID === id)?.Name || id;
    const volume = {Name, Namespace: namespace};
    const copies = all.copies.filter((one) => (one.Name || one.ID) === Name);
    const current = copies.filter(({Copy}) => Copy === 'current');
    const isOwn = (/** @type {any} */ item) => item.Name === Name;
    return [
      crumbs(link('volumes', 'Volumes')),
      heading(
          plain(qualified(Name, namespace)),
          current.length === 0 && actionButton('Restore', volume, restore)),
      problemList(all.problems.filter(
          (one) => one.link === `/ui/${volumePath(volume)}`)),
      current.length === 0 &&
          notice('warn', 'No copy of this volume is in use.'),
      current.map((one) => currentCard(one, copies)),
      otherCopiesCard(copies),
      operationsCard(all.operations.filter((one) => one.Items?.some(isOwn))),
      historyCard(copies),
    ];
  });
}
