// The actions on a job. Each needs a permission and asks for confirmation.

import {get, send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h, show} from '../core/dom.js';
import {counted, messageOf} from '../core/format.js';
import {jobPath, navigate} from '../core/location.js';
import {can} from '../core/session.js';
import {button, field, linkButton, notice, picker, quiet} from '../core/widgets.js';

import {isParent, isStack, jobApi, readSource, regionsOf, versionName} from './job_model.js';
import {planJob, planView, stackPlanView} from './plan.js';
import {restart} from './restart.js';
import {essence, MARKS} from './stack_changes.js';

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
  const ignored = ['Count', ...MARKS];
  const current = essence(job.TaskGroups, ignored);
  const different =
      earlier.filter((one) => essence(one.TaskGroups, ignored) !== current);
  return different.find((one) => one.Stable) ?? different[0] ?? earlier[0];
}

/**
 * @param {any} job
 * @param {any} target
 */
async function rollbackPreview(job, target) {
  const risk = `Unlike ${versionName(job)}, ${versionName(target)} ` +
      'has never completed a deployment.';
  const failed = (/** @type {unknown} */ error) =>
      notice('warn', `Cannot show the changes: ${messageOf(error)}`);
  const view = (/** @type {any} */ plan) => isStack(job) ?
      stackPlanView(
          plan, {before: job, after: target, origin: versionName(target)}) :
      planView(plan);
  return [
    job.Stable && !target.Stable && notice('warn', risk),
    await planJob(target).then(view, failed)
  ];
}

/**
 * @param {any} shown The job as the page has it, which may be out of date.
 * @param {number=} wanted The version to preselect.
 */
export async function rollBack(shown, wanted) {
  /** @type {{Versions: any[]}} */
  const {Versions} =
      await get(jobApi(shown, '/versions'), {namespace: shown.Namespace});
  const [job] = Versions;
  const earlier =
      Versions.filter((one) => !one.Stop && one.Version < job.Version);
  if (earlier.length === 0) throw new Error('There is no earlier version.');
  let chosen = wanted ?? rollbackTarget(job, earlier).Version;
  const preview = h('div', {class: 'stack'});
  const choose = async (/** @type {string} */ value) => {
    chosen = Number(value);
    show(preview, quiet('Planning…'));
    const view = await rollbackPreview(
        job, earlier.find((one) => one.Version === chosen));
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

/** @param {any} job */
function stop(job) {
  const verb = job.Stop ? 'Purge' : 'Stop';
  const effect = job.Stop ?
      'This permanently deletes the definition and all its versions. ' +
          'Volumes and variables remain, but its containers do not.' :
      'All replicas stop. You can start the job again later.';
  const scopes = [
    ['', `Only ${job.Region}`],
    ['all', `All regions (${regionsOf(job).join(', ')})`]
  ];
  return confirmAction({
    title: `${verb} ${job.ID}?`,
    body: [
      h('p', {}, effect),
      regionsOf(job).length > 1 && field('Regions', picker('scope', scopes, ''))
    ],
    verb,
    danger: true,
    run: async (form) => {
      const global = form.get('scope') === 'all' || undefined;
      const {Warnings} = await send(
          'DELETE', jobApi(job), undefined,
          {namespace: job.Namespace, purge: job.Stop, global});
      if (job.Stop) navigate(isStack(job) ? 'stacks' : 'jobs');
      return `${job.Stop ? 'Purged' : 'Stopping'} ${job.ID}. ${Warnings ?? ''}`
          .trim();
    },
  });
}

/** @param {any} job */
async function submitStart(job) {
  const {Namespace: namespace, JobModifyIndex, Version} = job;
  if (!isStack(job) || !may(job, 'submit-job')) {
    // Stopping created the current version, so the one before it ran last.
    const body = {JobVersion: Version - 1, EnforcePriorVersion: Version};
    return change(job, '/revert', body);
  }
  // A stack stops in steps, so its previous version can lack some services.
  const [Job, Submission] =
      await Promise.all([get(jobApi(job), {namespace}), readSource(job)]);
  Job.Stop = false;
  const body = {Job, Submission, EnforceIndex: true, JobModifyIndex};
  return send('PUT', 'jobs', body, {namespace});
}

/** @param {any} job */
function start(job) {
  return confirmAction({
    title: `Start ${job.ID}?`,
    body: 'The job runs again as it was when it was stopped.',
    verb: 'Start',
    run: () => submitStart(job).then(() => `Starting ${job.ID}.`),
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
