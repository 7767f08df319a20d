// The page of a job or a Compose stack.

import {read} from '../core/api.js';
import {h} from '../core/dom.js';
import {age, moment, plain, size} from '../core/format.js';
import {listCard} from '../core/list.js';
import {live} from '../core/live.js';
import {currentQuery, jobPath, navigate} from '../core/location.js';
import {can, loadPermissions} from '../core/session.js';
import {badge, button, card, crumbs, facts, heading, link, notice, picker, quiet, table, tabs, toolbar} from '../core/widgets.js';
import {mountLogs} from '../tools/logs.js';

import {chosenTask, taskPicker} from './allocation.js';
import {allocationList, eventList, stateOf, withVerdicts} from './allocation_list.js';
import {awaitsRegions, deploymentCard, evaluationList} from './deployments.js';
import {healthyGauge, problemList, readJobHealth, readJobs} from './health.js';
import {jobButtons, may, scale} from './job_actions.js';
import {isActive, isInProgress, isParent, isStack, jobApi, jobLink, listLink, newestFirst, programOf, qualified, regionsOf, statusText, typeOf, versionName, withReplicaName} from './job_model.js';
import {jobList} from './jobs.js';
import {placementFailures} from './plan.js';
import {instanceList} from './services.js';
import {definitionView, readDefinition, versionsView} from './versions.js';

const REPLICAS_SHOWN = 20;

/**
 * @param {any} job
 * @param {string} rest
 * @param {object} query
 */
function readOf(job, rest, query = {}) {
  return read(jobApi(job, rest), {namespace: job.Namespace, ...query});
}

/** @param {any} job */
async function readAllocations(job) {
  /** @type {any[]} */
  const all = await readOf(job, '/allocations', {resources: true});
  return withVerdicts(all.map((one) => withReplicaName(one, job)), job.report);
}

/** @param {any} job */
function jobFacts(job) {
  const periodic = isParent(job) && job.Periodic;
  const page = jobPath(job.ID, job.Namespace);
  const regions =
      regionsOf(job).map((region) => [link(page, region, {region}), ' ']);
  return card('', facts({
                'Healthy replicas': healthyGauge(job.report),
                'Type': !isStack(job) && typeOf(job),
                'Current': versionName(job),
                'Submitted': age(job.SubmitTime),
                'Regions': regions.length > 0 && regions,
                'Namespace': job.Namespace,
                'Node pool': job.NodePool,
                'Priority': !isStack(job) && job.Priority,
                'Variables': can('variables') && link('variables', 'Show', {
                               prefix: `nomad/jobs/${job.ParentID || job.ID}`,
                               namespace: job.Namespace
                             }),
                'Schedule': periodic &&
                    `${periodic.Spec || periodic.Specs.join('; ')} (${
                                periodic.TimeZone || 'UTC'})`,
                'Next launch': periodic && moment(job.NextLaunch),
                'Skipped for overlap':
                    job.LastSkippedLaunch && moment(job.LastSkippedLaunch),
              }));
}

/**
 * @param {any} job
 * @param {{Name: string, Tasks: any[]}} group
 */
function groupRow(job, group) {
  const sum = (/** @type {string} */ name) =>
      group.Tasks.reduce((total, task) => total + task.Resources[name], 0);
  const awaited = job.WaitingGroups?.[group.Name];
  const scalable = !job.Stop && !job.ParentID && !job.Type.startsWith('sys') &&
      may(job, 'scale-job');
  return [
    link(
        `${jobPath(job.ID, job.Namespace)}/allocations`, group.Name,
        {group: group.Name}),
    [
      healthyGauge(job.report?.groups.find(
          (/** @type {any} */ {name}) => name === group.Name)),
      awaited && h('small', {}, plain(`waits for ${awaited.join(', ')}`))
    ],
    group.Tasks.map(
        (task) =>
            h('div', {},
              (!isStack(job) || task.Name !== group.Name) &&
                  [plain(task.Name), ' '],
              h('code', {}, plain(programOf(task))))),
    `${sum('CPU')} MHz, ${size(sum('MemoryMB') * 2 ** 20)}`,
    scalable && toolbar(button('Scale', () => scale(job, group))),
  ];
}

/** @param {{TaskGroups: any[]}} job */
function endpointsCard(job) {
  const rows = [];
  for (const group of job.TaskGroups) {
    for (const {Domain, Path} of group.Routes ?? []) {
      rows.push([Domain + (Path ?? ''), group.Name]);
    }
    for (const {Published, Protocol} of group.IngressPorts ?? []) {
      rows.push([`${Protocol} port ${Published}`, group.Name]);
    }
  }
  return rows.length > 0 &&
      card('Ingress', table(['Address', 'Leads to'], rows));
}

/**
 * @param {any} job
 * @param {[any[], any[], any[]]} data
 */
function summaryView(job, [allocations, evaluations, deployments]) {
  const [latest, former] = newestFirst(deployments);
  const blocked = evaluations.find(({Status}) => Status === 'blocked');
  const current = allocations.filter((one) => one.replica || isActive(one));
  const {columns, row} = allocationList(current, job);
  const shown = current.slice(0, REPLICAS_SHOWN);
  const group = isStack(job) ? 'Service' : 'Group';
  const isCurrent = latest?.JobVersion === job.Version;
  return [
    problemList(job.report?.problems, true),
    placementFailures(blocked, group).map((text) => notice('warn', text)),
    isCurrent && former?.StatusDescription.includes(' - rolling back') &&
        notice(
            'info',
            `${versionName(job, former.JobVersion)}: ${
                statusText(job, former)}`),
    jobFacts(job),
    (isInProgress(latest) || awaitsRegions(latest)) &&
        deploymentCard(job, latest, allocations),
    card(
        'Replicas', table(columns, shown.map(row), 'No replica is running.'),
        allocations.length > shown.length &&
            link(
                `${jobPath(job.ID, job.Namespace)}/allocations`,
                isStack(job) ? 'All replicas, with earlier ones' :
                               `All ${allocations.length} allocations`)),
    card(
        `${group}s`,
        table(
            [
              group, 'Healthy', isStack(job) ? 'Image' : 'Tasks',
              'Reserved per replica', ''
            ],
            job.TaskGroups.map(
                (/** @type {any} */ one) => groupRow(job, one)))),
    endpointsCard(job),
    !isStack(job) && Object.keys(job.Meta ?? {}).length > 0 &&
        card('Meta', facts(job.Meta)),
  ];
}

/**
 * @typedef {object} Tab
 * @property {string} title
 * @property {string} [stackTitle]
 * @property {(job: any) => boolean} [applies]
 * @property {(job: any) => Promise<any>} [load]
 * @property {(job: any, data: any, redraw: () => void) => any} [draw]
 */

/** @type {Tab} The overview of a periodic or parameterized job. */
const RUNS_TAB = {
  title: 'Overview',
  load: async (job) => (await readJobs(job.Namespace, `${job.ID}/`))
                           .filter(({ParentID}) => ParentID === job.ID),
  draw: (job, runs, redraw) =>
      [problemList(job.report?.problems, true), jobFacts(job),
       listCard(jobList('runs', newestFirst(runs)), redraw, 'Runs')],
};

/** @type {Record<string, Tab>} */
const TABS = {
  '': {
    title: 'Overview',
    load: (job) => Promise.all([
      readAllocations(job), readOf(job, '/evaluations'),
      readOf(job, '/deployments')
    ]),
    draw: summaryView,
  },
  'logs': {
    title: 'Logs',
    applies: (job) => !isParent(job) && may(job, 'read-logs')
  },
  'events': {
    title: 'Events',
    applies: (job) => !isParent(job),
    load: readAllocations,
    draw: (job, all, redraw) => listCard(eventList(all), redraw),
  },
  'definition':
      {title: 'Definition', load: readDefinition, draw: definitionView},
  'versions': {
    title: 'Versions',
    stackTitle: 'Revisions',
    load: (job) => readOf(
        job, '/versions',
        {'diffs': true, 'diff_version': currentQuery().against}),
    draw: versionsView
  },
  'deployments': {
    title: 'Deployments',
    applies: (job) => !job.Type.endsWith('batch'),
    load: (job) =>
        Promise.all([readOf(job, '/deployments'), readAllocations(job)]),
    draw: (job, [all, allocations]) => all.length === 0 ?
        quiet('There are no deployments.') :
        newestFirst(all).map((one) => deploymentCard(job, one, allocations)),
  },
  'allocations': {
    title: 'Allocations',
    stackTitle: 'Replicas',
    applies: (job) => !isParent(job),
    load: readAllocations,
    draw: (job, all, redraw) => listCard(allocationList(all, job), redraw),
  },
  'services': {
    title: 'Services',
    stackTitle: 'Addresses',
    applies: (job) => job.report?.services.length > 0,
    load: (job) => readOf(job, '/services'),
    draw: (job, all, redraw) => instanceList(all, redraw),
  },
  'evaluations': {
    title: 'Evaluations',
    applies: (job) => !isParent(job),
    load: (job) => readOf(job, '/evaluations'),
    draw: (job, all, redraw) => evaluationList(all, redraw),
  },
};

/**
 * @param {any} job
 * @param {string} tab
 */
function jobHeader(job, tab) {
  const titles = Object.entries(TABS)
                     .filter(([, {applies}]) => applies?.(job) ?? true)
                     .map(([
                            path, {title, stackTitle}
                          ]) => [path, isStack(job) && stackTitle || title]);
  return [
    crumbs(listLink(job), job.ParentID && jobLink(job.ParentID, job.Namespace)),
    heading(
        [
          plain(qualified(job.ID, job.Namespace)),
          badge(job.report?.health ?? job.Status)
        ],
        jobButtons(job)),
    tabs(jobPath(job.ID, job.Namespace), Object.fromEntries(titles), tab),
  ];
}

/**
 * Shows the logs of one allocation, by default of the least healthy one.
 * @param {HTMLElement} root
 * @param {any} job
 * @param {URLSearchParams} query
 * @param {AbortSignal} signal
 */
async function mountJobLogs(root, job, query, signal) {
  const all = await readAllocations(job);
  const stub = all.find(({ID}) => ID === query.get('allocation')) ?? all[0];
  if (!stub) return root.append(quiet('The job has no allocations.'));
  const alloc = {
    ...stub,
    ...await read(`allocation/${stub.ID}`, {namespace: job.Namespace}),
    Name: stub.Name,
  };
  const path = `${jobPath(job.ID, job.Namespace)}/logs`;
  const options = all.map(
      (one) =>
          [one.ID,
           `${one.Name} on ${one.NodeName}, ${stateOf(one)} (${
               one.ID.slice(0, 8)})`]);
  const task = chosenTask(alloc, query);
  root.append(toolbar(
      picker(
          'Allocation', options, alloc.ID,
          (allocation) => navigate(path, {allocation})),
      taskPicker(alloc, task, path),
      link(`allocations/${alloc.ID}`, 'Open this allocation')));
  return mountLogs(
      root.appendChild(h('div', {class: 'stack'})),
      {alloc, task, type: query.get('type') ?? ''}, signal);
}

/** @type {import('../router.js').Page} */
export async function jobPage(root, {id, namespace, tab, query}, signal) {
  const name = Object.keys(TABS).includes(tab) ? tab : '';
  const load = async () => {
    const [job, report] = await Promise.all([
      read(jobApi({ID: id}), {namespace}), readJobHealth(id, namespace),
      loadPermissions(namespace, id)
    ]);
    const section = name === '' && isParent(job) ? RUNS_TAB : TABS[name];
    job.report = report;
    return {job, section, data: await section.load?.(job)};
  };
  await live(
      root, signal, load,
      ({job, section, data},
       redraw) => [jobHeader(job, name), section.draw?.(job, data, redraw)]);
  if (name === 'logs') {
    await mountJobLogs(root, (await load()).job, query, signal);
  }
}
