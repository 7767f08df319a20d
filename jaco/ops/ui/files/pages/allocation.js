// The page of an allocation, with its logs, shell and files.

import {ApiError, optional, read, send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h} from '../core/dom.js';
import {age, plain, size} from '../core/format.js';
import {live, shared} from '../core/live.js';
import {currentQuery, navigate, setQuery} from '../core/location.js';
import {loadPermissions} from '../core/session.js';
import {badge, button, card, crumbs, facts, field, heading, link, linkButton, notice, picker, table, tabs, toolbar} from '../core/widgets.js';
import {mountAllocUsage} from '../tools/charts.js';
import {mountFiles} from '../tools/files.js';
import {mountLogs} from '../tools/logs.js';
import {mountTerminal} from '../tools/terminal.js';

import {eventRow, stateBadges} from './allocation_list.js';
import {briefly, readJobHealth, replicaOf} from './health.js';
import {may} from './job_actions.js';
import {isActive, isStack, jobLink, listLink, programOf, versionName, withReplicaName} from './job_model.js';
import {checkBadge, endpoint} from './services.js';

const SIGNALS =
    ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2', 'SIGKILL'];

/**
 * @param {any} alloc
 * @return {any[]}
 */
function tasksOf({Job, TaskGroup}) {
  return Job.TaskGroups.find((/** @type {any} */ {Name}) => Name === TaskGroup)
      .Tasks;
}

/**
 * Returns the task in the address, or else the failing or the main task.
 * @param {any} alloc
 * @param {URLSearchParams} query
 * @return {string}
 */
export function chosenTask(alloc, query) {
  const tasks = tasksOf(alloc);
  const wanted = query.get('task') || alloc.replica?.task;
  return (tasks.find(({Name}) => Name === wanted) ??
          tasks.find((task) => !task.Lifecycle) ?? tasks[0])
      .Name;
}

/**
 * @param {any} alloc
 * @param {string} current
 * @param {string} path
 */
export function taskPicker(alloc, current, path) {
  const options = tasksOf(alloc).map(({Name}) => [Name, `Task ${Name}`]);
  return options.length > 1 &&
      picker('Task', options, current,
             (task) => navigate(path, {...currentQuery(), task}));
}

/**
 * @param {any} alloc
 * @param {string} task Empty for all running tasks.
 */
function restartButton({ID, Name, Namespace: namespace}, task = '') {
  const run = async () => {
    await send(
        'PUT', `client/allocation/${ID}/restart`, {TaskName: task},
        {namespace});
    return `Restarting ${task || Name}.`;
  };
  const body = 'It stops and starts again on the same node.';
  return button(
      task ? 'Restart task' : 'Restart',
      () => confirmAction(
          {title: `Restart ${task || Name}?`, body, verb: 'Restart', run}));
}

/** @param {any} alloc */
function reschedule({ID, Name, Namespace: namespace}) {
  return confirmAction({
    title: `Reschedule ${Name}?`,
    body: 'This allocation stops, and the scheduler places a new one.',
    verb: 'Reschedule',
    danger: true,
    run: () => send('PUT', `allocation/${ID}/stop`, {}, {namespace}),
  });
}

/**
 * @param {any} alloc
 * @param {string} task
 */
function sendSignal({ID, Namespace: namespace}, task) {
  return confirmAction({
    title: `Send a signal to ${task}`,
    body: field('Signal', picker('signal', SIGNALS.map((name) => [name]), '')),
    verb: 'Send',
    run: async (form) => {
      const Signal = form.get('signal');
      await send(
          'PUT', `client/allocation/${ID}/signal`, {Task: task, Signal},
          {namespace});
      return `Sent ${Signal} to ${task}.`;
    },
  });
}

/**
 * @param {any} alloc
 * @param {any} task
 */
function taskButtons(alloc, {Name: task, Actions}) {
  return toolbar(
      may(alloc.Job, 'run-action') &&
          Actions?.map(
              (/** @type {any} */ {Name}) => linkButton(
                  `allocations/${alloc.ID}/exec`, `Run ${Name}`,
                  {task, action: Name})),
      may(alloc.Job, 'alloc-lifecycle') && [
        button('Signal', () => sendSignal(alloc, task)),
        restartButton(alloc, task)
      ]);
}

/**
 * @param {any} alloc
 * @param {any} task
 */
function taskCard(alloc, task) {
  const state = alloc.TaskStates?.[task.Name] ?? {State: 'pending'};
  const running = state.State === 'running' && isActive(alloc);
  const events = [...state.Events ?? []].reverse().map(eventRow);
  const {CPU, MemoryMB} = alloc.TaskResources[task.Name];
  return card(
      [
        plain(`Task ${task.Name}`),
        state.Failed ? badge('failed') :
                       badge(running ? 'info' : '', state.State),
        running && taskButtons(alloc, task)
      ],
      facts({
        Driver: task.Driver,
        Runs: h('code', {}, plain(programOf(task))),
        Lifecycle: task.Lifecycle?.Hook,
        Started: state.StartedAt && age(state.StartedAt),
        Restarts: state.Restarts,
        Reserved: `${CPU} MHz, ${size(MemoryMB * 2 ** 20)}`,
      }),
      table(['Time', 'Event', 'Message'], events, 'Nothing has happened yet.'));
}

/** @param {any} alloc */
function detailsView(alloc) {
  const checks =
      Object.values(alloc.checks ?? {})
          .map((one) => [one.Check, one.Service, checkBadge(one), one.Output]);
  /** @type {any[]} */
  const ports = alloc.AllocatedResources.Shared.Ports;
  const previous = alloc.PreviousAllocation;
  return [
    card('', facts({
           'ID': h('span', {class: 'mono'}, alloc.ID),
           'Node': link(`clients/${alloc.NodeID}`, alloc.NodeName),
           [isStack(alloc.Job) ? 'Stack' : 'Job']: versionName(alloc.Job),
           'Status': alloc.ClientStatus,
           'Created': age(alloc.CreateTime),
           'Replaces': previous &&
               link(`allocations/${previous}`, previous.slice(0, 8)),
           'Mesh address': alloc.MeshAddress,
           ...Object.fromEntries(ports.map(
               (port) =>
                   [`Port ${port.Label}`, endpoint(port.HostIP, port.Value)])),
           'Volumes': alloc.Volumes?.map((/** @type {any} */ {Name}) => Name)
                          .join(', '),
         })),
    checks.length > 0 &&
        card('Checks', table(['Check', 'Service', 'Status', 'Output'], checks)),
  ];
}

/**
 * @param {any} alloc
 * @param {string} tab
 */
function allocationHeader(alloc, tab) {
  const {Job, replica, NextAllocation: next, DesiredDescription: why} = alloc;
  const task = chosenTask(alloc, new URLSearchParams(location.search));
  const titles = {
    '': 'Overview',
    'logs': may(Job, 'read-logs') && 'Logs',
    'exec': may(Job, 'alloc-exec') && 'Shell',
    'fs': may(Job, 'read-fs') && 'Files',
  };
  return [
    crumbs(listLink(Job), jobLink(alloc.JobID, alloc.Namespace)),
    heading(
        [plain(alloc.Name), stateBadges(alloc)],
        isActive(alloc) && may(Job, 'alloc-lifecycle') &&
            [
              restartButton(alloc),
              button('Reschedule', () => reschedule(alloc), {class: 'danger'})
            ]),
    replica?.why &&
        notice(
            replica.health === 'failing' ? 'bad' : 'info',
            briefly(replica.why)),
    (why || next) &&
        notice(
            'info', why && `Stopped: ${why}. `,
            next && link(`allocations/${next}/${tab}`, 'Open its replacement')),
    tabs(`allocations/${alloc.ID}`, titles, tab, {task: currentQuery().task}),
    tab === 'exec' && alloc.TaskStates?.[task]?.State !== 'running' &&
        notice(
            'warn', plain(`Task ${task} is not running, so it has no shell. `),
            titles.fs &&
                link(`allocations/${alloc.ID}/fs`, 'Browse its files')),
  ];
}

/**
 * Opens a shell, or runs the action in the address. The action is confirmed
 * here, because a link from another site can lead to this page.
 * @param {HTMLElement} panel
 * @param {any} alloc
 * @param {string} task
 * @param {AbortSignal} signal
 */
async function mountShell(panel, alloc, task, signal) {
  const action = currentQuery().action ?? '';
  setQuery({action: null});
  if (action) {
    const found =
        tasksOf(alloc)
            .find(({Name}) => Name === task)
            .Actions?.find((/** @type {any} */ {Name}) => Name === action);
    if (!found) throw new ApiError(404, `the task has no action ${action}`);
    const body =
        h('pre', {}, plain([found.Command, ...found.Args ?? []].join(' ')));
    const confirmed = await confirmAction({
      title: `Run ${action} in ${alloc.Name}?`,
      body,
      verb: 'Run',
      run: async () => ''
    });
    if (signal.aborted) return undefined;
    if (!confirmed) return navigate(`allocations/${alloc.ID}`);
  }
  return mountTerminal(panel, {alloc, task, action}, signal);
}

/** @param {string} id An allocation's ID, or a unique prefix of it. */
async function findAllocation(id) {
  const found =
      await read('allocations', {namespace: '*', prefix: id, per_page: 2});
  if (found.length !== 1) {
    throw new ApiError(
        404,
        found.length ?
            `several allocations start with ${id}` :
            `there is no allocation ${id}; it may have been garbage-collected`);
  }
  return found[0];
}

/** @type {import('../router.js').Page} */
export async function allocationPage(root, {id, tab, query}, signal) {
  const {ID, JobID, Namespace: namespace} = await findAllocation(id);
  const load = shared(async () => {
    const [one, report, checks] = await Promise.all([
      read(`allocation/${ID}`, {namespace}),
      readJobHealth(JobID, namespace),
      tab === '' && optional(read(`allocation/${ID}/checks`, {namespace})),
      loadPermissions(namespace, JobID),
    ]);
    return {
      ...withReplicaName(one, one.Job),
      checks,
      replica: replicaOf(report, ID)
    };
  });
  const [alloc] = await Promise.all([
    load(),
    live(
        root, signal, load,
        (one) => [allocationHeader(one, tab), tab === '' && detailsView(one)])
  ]);
  if (signal.aborted) return undefined;
  const panel = root.appendChild(h('div', {class: 'stack'}));
  if (tab === '') {
    live(
        root, signal, load,
        (one) => tasksOf(one).map((task) => taskCard(one, task)));
    return mountAllocUsage(panel, {alloc}, signal);
  }
  if (tab === 'fs') {
    return mountFiles(panel, {alloc, path: query.get('path') ?? '/'}, signal);
  }
  const task = chosenTask(alloc, query);
  panel.before(toolbar(taskPicker(alloc, task, `allocations/${ID}/${tab}`)));
  if (tab === 'exec') return mountShell(panel, alloc, task, signal);
  return mountLogs(panel, {alloc, task, type: query.get('type') ?? ''}, signal);
}
