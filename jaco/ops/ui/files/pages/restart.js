// Restarts the replicas of a job, in place or by a rolling update.

import {get, send, sleep} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h, show} from '../core/dom.js';
import {counted, plain} from '../core/format.js';
import {can} from '../core/session.js';
import {field, notice, picker} from '../core/widgets.js';

import {readJobHealth, replicaOf} from './health.js';
import {jobApi, readSource, withReplicaName} from './job_model.js';
import {RECREATED_MARK} from './stack_changes.js';

const RESTART_TIMEOUT_MS = 300e3;

const METHODS = [['place', 'In place'], ['update', 'Rolling update']];
/** @type {Record<string, string>} */
const EFFECTS = {
  place: 'Replicas restart one at a time. A healthy replica must be healthy ' +
      'again, and stay so, before the next one restarts. Keep this dialog ' +
      'open until the last one is done.',
  update: 'The cluster replaces the replicas as in any update of this job, ' +
      'so you can close the browser. They lose all files outside volumes ' +
      'and sticky disks.',
};

/** @param {string} name */
function notHealthy(name) {
  return new Error(
      `${name} has not stayed healthy after its restart, ` +
      'so no further replica was restarted.');
}

/**
 * Returns the first of `watched` that is failing, or undefined. Throws if one
 * of them will not run again.
 * @param {any} job
 * @param {any[]} watched Allocations that were healthy before their restart.
 * @param {any} report The job's health.
 */
async function findFailing(job, watched, report) {
  const suspects =
      watched.filter(({ID}) => replicaOf(report, ID)?.health !== 'healthy');
  if (suspects.length === 0) return undefined;
  /** @type {any[]} */
  const all =
      await get(jobApi(job, '/allocations'), {namespace: job.Namespace});
  for (const {ID, Name} of suspects) {
    const now = all.find((one) => one.ID === ID);
    const hasQuit = now?.ClientStatus === 'complete' &&
        now.DesiredStatus === 'run' && !job.Type.endsWith('batch');
    if (hasQuit || now?.ClientStatus === 'failed') throw notHealthy(Name);
  }
  return suspects.find(({ID}) => replicaOf(report, ID)?.health === 'failing');
}

/**
 * @param {any} job
 * @param {string} name Of a group.
 */
function minHealthyMsOf(job, name) {
  const group =
      job.TaskGroups.find((/** @type {any} */ one) => one.Name === name);
  return (group?.Update?.MinHealthyTime ?? 0) / 1e6;
}

/**
 * Restarts an allocation and, if it was healthy, waits until it has been
 * healthy again for its group's min_healthy_time. The time begins again while
 * one of `watched` is failing. Returns true if the allocation was healthy and
 * has been restarted.
 * @param {any} job
 * @param {any} alloc
 * @param {any[]} watched The earlier allocations for which this returned true.
 * @param {(failing: any) => void} tell Gets the one that is failing, if any.
 * @param {AbortSignal} closed
 */
async function restartAndWait(
    job, {ID, Name, TaskGroup}, watched, tell, closed) {
  const {Namespace: namespace} = job;
  const readHealth = () => readJobHealth(job.ID, namespace);
  const isHealthy = (/** @type {any} */ report) =>
      replicaOf(report, ID)?.health === 'healthy';
  const readAlloc = () => get(`allocation/${ID}`, {namespace});
  const minHealthyMs = minHealthyMsOf(job, TaskGroup);
  const wasHealthy = isHealthy(await readHealth());
  const before = Object.entries((await readAlloc()).TaskStates)
                     .filter(([, task]) => task.State === 'running');
  if (before.length === 0 || closed.aborted) return false;
  await send('PUT', `client/allocation/${ID}/restart`, {}, {namespace});
  const deadline = performance.now() + RESTART_TIMEOUT_MS;
  // A task is healthy between its first crashes, so a start resets the time.
  let healthyStarts = '';
  let healthySince = 0;
  while ((wasHealthy || watched.length > 0) && !closed.aborted) {
    await sleep(1000);
    const {TaskStates: tasks, ClientStatus} = await readAlloc();
    const report = await readHealth();
    const failing = await findFailing(job, watched, report);
    tell(failing);
    const completed = ClientStatus === 'complete';
    if (!wasHealthy || (completed && job.Type.endsWith('batch'))) {
      if (!failing) break;
      if (performance.now() > deadline) throw notHealthy(failing.Name);
      continue;
    }
    const restarted = before.every(
        ([name, {StartedAt}]) => tasks[name].StartedAt !== StartedAt);
    const starts = restarted && isHealthy(report) && !failing ?
        before.map(([name]) => tasks[name].StartedAt).join() :
        '';
    if (!starts || starts !== healthyStarts) healthySince = performance.now();
    healthyStarts = starts;
    if (starts && performance.now() - healthySince >= minHealthyMs) break;
    if (completed || before.some(([name]) => tasks[name].Failed)) {
      throw notHealthy(Name);
    }
    if (healthySince > deadline) throw notHealthy(failing?.Name ?? Name);
  }
  return wasHealthy;
}

/**
 * @param {any} job
 * @param {string} group Empty for all groups.
 * @param {HTMLElement} progress
 * @param {AbortSignal} closed
 */
async function restartInPlace(job, group, progress, closed) {
  /** @type {any[]} */
  const all =
      await get(jobApi(job, '/allocations'), {namespace: job.Namespace});
  const running = all.map((one) => withReplicaName(one, job))
                      .filter(
                          (one) => one.ClientStatus === 'running' &&
                              one.DesiredStatus === 'run' &&
                              (!group || one.TaskGroup === group));
  if (running.length === 0) throw new Error('No replica is running.');
  window.addEventListener(
      'beforeunload', (event) => event.preventDefault(), {signal: closed});
  /** @type {any[]} */
  const watched = [];
  for (const [i, alloc] of running.entries()) {
    const text = `Restarting ${alloc.Name} (${i + 1} of ${running.length})…`;
    const tell = (/** @type {any} */ failing) => show(
        progress,
        notice(
            'info',
            plain(
                failing ? `Paused, because ${failing.Name} is failing…` :
                          text)));
    tell(undefined);
    const wasHealthy = await restartAndWait(job, alloc, watched, tell, closed)
                           .finally(() => show(progress));
    if (wasHealthy) watched.push(alloc);
    if (closed.aborted) return `Cancelled the restart of ${job.ID}.`;
  }
  return `Restarted ${counted(running.length, 'replica')}.`;
}

/**
 * Submits a version that differs only in a mark, unless the job has changed.
 * @param {any} job
 * @param {string} group Empty for all groups.
 */
async function restartByUpdate(job, group) {
  const {Namespace: namespace, JobModifyIndex} = job;
  const [Job, Submission] =
      await Promise.all([get(jobApi(job), {namespace}), readSource(job)]);
  const nextRevision = `${Job.Version + 2}`;
  for (const one of Job.TaskGroups) {
    if (group && one.Name !== group) continue;
    one.Meta = {...one.Meta, [RECREATED_MARK]: nextRevision};
  }
  const body = {Job, Submission, EnforceIndex: true, JobModifyIndex};
  await send('PUT', 'jobs', body, {namespace});
  return `Replacing the replicas of ${job.ID}.`;
}

/** @param {any} job */
export function restart(job) {
  const status = h('div', {role: 'status'}, EFFECTS.place);
  const progress = h('div', {role: 'status'});
  const groups = job.TaskGroups.map((/** @type {any} */ group) => [group.Name]);
  // Without an update strategy, all replicas would be replaced at once.
  const rolls = !job.Type.endsWith('batch') &&
      can('register-job', job.Namespace, job.ID) &&
      job.TaskGroups.every(
          (/** @type {any} */ {Update}) => Update?.MaxParallel > 0);
  const explain = (/** @type {string} */ method) =>
      show(status, EFFECTS[method]);
  return confirmAction({
    title: `Restart ${job.ID}?`,
    body: [
      rolls && field('Method', picker('method', METHODS, '', explain)),
      status,
      groups.length > 1 &&
          field('Replicas', picker('group', [['', 'All'], ...groups], '')),
      progress,
    ],
    verb: 'Restart',
    run: (form, closed) => {
      const group = `${form.get('group') ?? ''}`;
      return form.get('method') === 'update' ?
          restartByUpdate(job, group) :
          restartInPlace(job, group, progress, closed);
    },
  });
}
