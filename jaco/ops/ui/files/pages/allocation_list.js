// The table of allocations on the pages of jobs and nodes.

import {h} from '../core/dom.js';
import {age, moment, plain} from '../core/format.js';
import {compareText} from '../core/list.js';
import {can} from '../core/session.js';
import {badge, link, linkButton, toolbar} from '../core/widgets.js';

import {usageCell} from './allocation_usage.js';
import {briefly, healthRank} from './health.js';
import {isActive, isStack, newestFirst} from './job_model.js';

/**
 * Returns the health of a current replica, and the status of any other.
 * @param {any} alloc
 * @return {string}
 */
export function stateOf(alloc) {
  if (alloc.NodeDown) return 'failing';
  return alloc.replica?.health ?? alloc.ClientStatus;
}

/**
 * Returns the allocations with their `replica` verdicts, the worst first and
 * the replaced ones last.
 * @param {any[]} allocations
 * @param {any} report
 */
export function withVerdicts(allocations, report) {
  const replicas = new Map(
      report?.replicas?.map((/** @type {any} */ one) => [one.allocation, one]));
  const all = newestFirst(allocations).map((one) => {
    const replica = replicas.get(one.ID);
    return {...one, replica, Name: replica?.name ?? one.Name};
  });
  const current = all.filter((one) => one.replica);
  current.sort(
      (a, b) => healthRank(stateOf(a)) - healthRank(stateOf(b)) ||
          compareText(a.Name, b.Name));
  const rest = all.filter((one) => !one.replica);
  rest.sort((a, b) => Number(isActive(b)) - Number(isActive(a)));
  return [...current, ...rest];
}

/** @param {any} alloc */
export function stateBadges(alloc) {
  // A process that runs is not necessarily healthy, so it is not green.
  const state = stateOf(alloc);
  return [
    badge(state === 'running' ? 'info' : state, state),
    alloc.DeploymentStatus?.Canary && badge('canary')
  ];
}

/** @param {any} alloc */
function restartsOf(alloc) {
  return Object.values(alloc.TaskStates ?? {})
      .reduce((sum, task) => sum + task.Restarts, 0);
}

/** @param {any} alloc */
function toolLinks({ID, Namespace, JobID, ClientStatus, replica}) {
  const query = {task: replica?.task};
  return toolbar(
      can('read-logs', Namespace, JobID) &&
          linkButton(`allocations/${ID}/logs`, 'Logs', query),
      can('alloc-exec', Namespace, JobID) && ClientStatus === 'running' &&
          linkButton(`allocations/${ID}/exec`, 'Shell', query));
}

/** @param {any} event An event of a task. */
export function eventRow({Time, Type, FailsTask, ExitCode, DisplayMessage}) {
  const tone = {class: Boolean(FailsTask || ExitCode) && 'reason'};
  return [moment(Time), Type, h('span', tone, plain(DisplayMessage))];
}

/**
 * Returns the events of all tasks, the newest first.
 * @param {any[]} allocations
 * @return {import('../core/list.js').List}
 */
export function eventList(allocations) {
  const items = [];
  for (const {ID, Name, TaskStates} of allocations) {
    for (const [task, {Events}] of Object.entries(TaskStates ?? {})) {
      for (const event of Events ?? []) items.push({...event, ID, Name, task});
    }
  }
  return {
    noun: 'events',
    items: items.reverse().sort((a, b) => b.Time - a.Time),
    text: (one) => `${one.ID} ${one.Name} ${one.Type} ${one.DisplayMessage}`,
    filters: {event: (one) => one.Type, task: (one) => one.task},
    columns: ['Time', 'Event', 'Message', 'Allocation', 'Task'],
    row: (one) =>
        [...eventRow(one), link(`allocations/${one.ID}`, one.Name), one.task],
  };
}

/** @type {import('../core/list.js').List['sorts']} */
const SORTS = {
  Name: (one) => one.Name,
  Status: stateOf,
  Node: (one) => one.NodeName,
  Restarts: restartsOf,
  Created: (one) => one.CreateIndex,
};

/**
 * @param {any[]} items The result of `withVerdicts`.
 * @param {any} job The job of all items, or null on a node's page.
 * @return {import('../core/list.js').List}
 */
export function allocationList(items, job) {
  const stack = Boolean(job && isStack(job));
  const version = stack ? 'Revision' : 'Version';
  const versionOf = (/** @type {any} */ one) =>
      `${one.JobVersion + Number(stack)}`;
  const row = (/** @type {any} */ one) => [
      [
        link(`allocations/${one.ID}`, one.Name),
        h('small', {class: 'mono'}, one.ID.slice(0, 8))
      ],
      [
        stateBadges(one),
        h('small', {class: stateOf(one) === 'failing' && 'reason'},
          briefly(one.replica?.why || one.DesiredDescription))
      ],
      job ? link(`clients/${one.NodeID}`, one.NodeName) : one.Namespace,
      versionOf(one),
      restartsOf(one),
      usageCell(one),
      age(one.CreateTime),
      toolLinks(one),
  ];
  return {
    noun: 'allocations',
    items,
    text: (one) => `${one.ID} ${one.Name} ${one.NodeName}`,
    filters: {
      status: stateOf,
      group: (one) => one.TaskGroup,
      node: (one) => one.NodeName,
      job: (one) => one.JobID,
      [version.toLowerCase()]: versionOf,
    },
    sorts: SORTS,
    columns: [
      'Name', 'Status', job ? 'Node' : 'Namespace', version, 'Restarts',
      'CPU and memory', 'Created', ''
    ],
    row,
  };
}
