// The actions on a job. Each needs a permission and asks for confirmation.

import {get, send, sleep} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h, show} from '../core/dom.js';
import {counted, messageOf, plain} from '../core/format.js';
import {jobPath, navigate} from '../core/location.js';
import {can} from '../core/session.js';
import {button, field, linkButton, notice, picker, quiet} from '../core/widgets.js';

import {readJobHealth, replicaOf} from './health.js';
import {isParent, isStack, jobApi, versionName} from './job_model.js';
import {planJob, planView} from './plan.js';

const RESTART_TIMEOUT_MS = 300e3;

/**
 * @param {any} job
 * @param {string} capability
 */
export function may(job, capability) {
  return can(capability, job.Namespace, job.ID);
}

/**
 * @param {any} job
 * @param {string} rest
 * @param {object} body
 */
function change(job, rest, body = {}) {
  return send('PUT', jobApi(job, rest), body, {namespace: job.Namespace});
}

/**
 * Returns the newest stable version whose groups differ from the current ones
 * in more than their counts, or else the closest to that.
 * @param {any} job
 * @param {any[]} earlier Ordered newest first.
 */
function rollbackTarget(job, earlier) {
  const ignored = ['Count', 'jaco.recreated', 'jaco.retried'];
  const groupsOf = (/** @type {any} */ version) => JSON.stringify(
      version.TaskGroups,
      (name, value) => ignored.includes(name) ? undefined : value);
  const different = earlier.filter((one) => groupsOf(one) !== groupsOf(job));
  return different.find((one) => one.Stable) ?? different[0] ?? earlier[0];
}

/**
 * @param {any} job
 * @param {number=} wanted The version to preselect.
 */
export async function rollBack(job, wanted) {
  /** @type {{Versions: any[]}} */
  const {Versions} =
      await get(jobApi(job, '/versions'), {namespace: job.Namespace});
  const earlier =
      Versions.filter((one) => !one.Stop && one.Version < job.Version);
  if (earlier.length === 0) throw new Error('There is no earlier version.');
  let chosen = wanted ?? rollbackTarget(job, earlier).Version;
  const preview = h('div', {class: 'stack'});
  const choose = async (/** @type {string} */ value) => {
    chosen = Number(value);
    show(preview, quiet('Planning…'));
    const view =
        await planJob(earlier.find((one) => one.Version === chosen))
            .then(
                planView,
                (error) => notice(
                    'warn', `Cannot show the changes: ${messageOf(error)}`));
    if (chosen === Number(value)) show(preview, view);
  };
  await choose(`${chosen}`);
  const options = earlier.map(
      (one) =>
          [`${one.Version}`,
           versionName(one) + (one.Stable ? ' (stable)' : '')]);
  return confirmAction({
    title: `Roll back ${job.ID}?`,
    body: [
      field(
          `Replace ${versionName(job)} with`,
          picker('version', options, `${chosen}`, choose)),
      preview
    ],
    verb: 'Roll back',
    run: async () => {
      await change(
          job, '/revert',
          {JobVersion: chosen, EnforcePriorVersion: job.Version});
      navigate(jobPath(job.ID, job.Namespace));
      return `Rolling ${job.ID} back to ${versionName(job, chosen)}.`;
    },
  });
}

/**
 * @param {any} job
 * @param {any} group
 */
export function scale(job, group) {
  const input = h('input', {
    type: 'number',
    name: 'count',
    min: 0,
    required: true,
    value: group.Count,
    onfocus: (event) => event.target.select()
  });
  return confirmAction({
    title: `Scale ${group.Name} of ${job.ID}`,
    body: field(`Replicas (now ${group.Count})`, input),
    verb: 'Scale',
    run: async () => {
      const Count = input.valueAsNumber;
      await change(job, '/scale', {
        Count,
        Target: {Group: group.Name},
        Message: 'Scaled in the web UI'
      });
      return `Scaling ${group.Name} to ${counted(Count, 'replica')}.`;
    },
  });
}

/**
 * Restarts an allocation and, if it was healthy, waits until it is again.
 * @param {any} alloc
 * @param {AbortSignal} closed
 */
async function restartAndWait({ID, Name, JobID, Namespace: namespace}, closed) {
  const isHealthy = async () =>
      replicaOf(await readJobHealth(JobID, namespace), ID)?.health ===
      'healthy';
  const readTasks = async () =>
      (await get(`allocation/${ID}`, {namespace})).TaskStates;
  const wasHealthy = await isHealthy();
  const before = Object.entries(await readTasks())
                     .filter(([, task]) => task.State === 'running');
  if (before.length === 0 || closed.aborted) return;
  await send('PUT', `client/allocation/${ID}/restart`, {}, {namespace});
  const deadline = performance.now() + RESTART_TIMEOUT_MS;
  while (wasHealthy && !closed.aborted) {
    await sleep(1000);
    const tasks = await readTasks();
    const restarted = before.every(
        ([name, {StartedAt}]) => tasks[name].StartedAt !== StartedAt);
    if (restarted && await isHealthy()) return;
    if (performance.now() > deadline ||
        before.some(([name]) => tasks[name].Failed)) {
      throw new Error(
          `${Name} has not become healthy again, ` +
          'so no further replica was restarted.');
    }
  }
}

/** @param {any} job */
function restart(job) {
  const progress = h('div', {role: 'status'});
  const groups = job.TaskGroups.map((/** @type {any} */ group) => [group.Name]);
  return confirmAction({
    title: `Restart ${job.ID}?`,
    body: [
      'Replicas restart in place, one at a time. A healthy replica must be ' +
          'healthy again before the next one restarts. Keep this dialog ' +
          'open until the last one is done.',
      groups.length > 1 &&
          field('Replicas', picker('group', [['', 'All'], ...groups], '')),
      progress,
    ],
    verb: 'Restart',
    run: async (form, closed) => {
      /** @type {any[]} */
      const all =
          await get(jobApi(job, '/allocations'), {namespace: job.Namespace});
      const group = form.get('group');
      const running = all.filter(
          (one) => one.ClientStatus === 'running' &&
              one.DesiredStatus === 'run' &&
              (!group || one.TaskGroup === group));
      if (running.length === 0) throw new Error('No replica is running.');
      for (const [i, alloc] of running.entries()) {
        if (closed.aborted) return `Cancelled the restart of ${job.ID}.`;
        show(
            progress,
            notice(
                'info',
                plain(`Restarting ${alloc.Name} (${i + 1} of ${
                    running.length})…`)));
        await restartAndWait(alloc, closed);
      }
      return `Restarted ${counted(running.length, 'replica')}.`;
    },
  });
}

/** @param {any} job */
function stop(job) {
  const verb = job.Stop ? 'Purge' : 'Stop';
  return confirmAction({
    title: `${verb} ${job.ID}?`,
    body: job.Stop ?
        'This permanently deletes the definition and all its versions. ' +
            'Volumes and variables remain.' :
        'All replicas stop. You can start the job again later.',
    verb,
    danger: true,
    run: async () => {
      await send(
          'DELETE', jobApi(job), undefined,
          {namespace: job.Namespace, purge: job.Stop});
      if (job.Stop) navigate(isStack(job) ? 'stacks' : 'jobs');
      return `${job.Stop ? 'Purged' : 'Stopping'} ${job.ID}.`;
    },
  });
}

/** @param {any} job */
function start(job) {
  // Stopping created the current version, so the one before it ran last.
  const body = {JobVersion: job.Version - 1, EnforcePriorVersion: job.Version};
  return confirmAction({
    title: `Start ${job.ID}?`,
    body: 'The job runs again as it was when it was stopped.',
    verb: 'Start',
    run: () => change(job, '/revert', body).then(() => `Starting ${job.ID}.`),
  });
}

/** @param {any} job */
function launch(job) {
  return confirmAction({
    title: `Run ${job.ID} now?`,
    body: 'This starts a run in addition to the scheduled ones.',
    verb: 'Run now',
    run: () => change(job, '/periodic/force').then(() => 'Started a run.'),
  });
}

/** @param {any} job */
function dispatch(job) {
  const {MetaRequired, MetaOptional, Payload} = job.ParameterizedJob;
  const inputs = [...MetaRequired ?? [], ...MetaOptional ?? []].map(
      (name) => h('input', {
        'data-name': name,
        'required': MetaRequired?.includes(name),
        'placeholder': job.Meta?.[name]
      }));
  const payload = h('textarea', {rows: 5, required: Payload === 'required'});
  return confirmAction({
    title: `Dispatch ${job.ID}`,
    body: [
      inputs.map(
          (input) => field(
              input.dataset.name + (input.required ? '' : ' (optional)'),
              input)),
      Payload !== 'forbidden' && field('Payload', payload),
    ],
    verb: 'Dispatch',
    run: async () => {
      const bytes = Array.from(
          new TextEncoder().encode(payload.value),
          (byte) => String.fromCharCode(byte));
      const meta = inputs.filter(({value}) => value)
                       .map(({dataset, value}) => [dataset.name, value]);
      const result = await change(
          job, '/dispatch',
          {Meta: Object.fromEntries(meta), Payload: btoa(bytes.join(''))});
      navigate(jobPath(result.DispatchedJobID, job.Namespace));
    },
  });
}

/**
 * Returns the buttons for the actions that apply to `job` and are permitted.
 * @param {any} job
 */
export function jobButtons(job) {
  const offer =
      (/** @type {string} */ text, /** @type {string} */ capability,
       /** @type {(job: any) => any} */ action) => may(job, capability) &&
      button(text, () => action(job), {class: action === stop && 'danger'});
  const edit = !job.ParentID && may(job, 'register-job') &&
      linkButton(`${jobPath(job.ID, job.Namespace)}/edit`, 'Edit');
  if (job.Stop) {
    return [
      !job.ParentID && offer('Start', 'revert-job', start), edit,
      offer('Purge', 'purge-job', stop)
    ];
  }
  return [
    isParent(job) &&
        (job.ParameterizedJob ? offer('Dispatch', 'dispatch-job', dispatch) :
                                offer('Run now', 'force-periodic-job', launch)),
    job.Version > 0 && offer('Roll back', 'revert-job', rollBack),
    !isParent(job) && job.Status === 'running' &&
        offer('Restart', 'alloc-lifecycle', restart),
    edit,
    offer('Stop', 'deregister-job', stop),
  ];
}
