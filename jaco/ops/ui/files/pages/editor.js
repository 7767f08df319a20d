// The editor that plans and runs a job file or a Compose file.

import {get, optional, send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h, show} from '../core/dom.js';
import {messageOf, plain, withCode} from '../core/format.js';
import {jobPath, navigate} from '../core/location.js';
import {button, crumbs, heading, link, notice, quiet, textInput, toolbar} from '../core/widgets.js';

import {isStack, jobApi, jobLink, PROJECT_FORMAT, qualified, readSource, regionsOf} from './job_model.js';
import {planJob, planView, stackPlanView} from './plan.js';
import {shownRegion} from './regions.js';
import {canKeepData, parseWithImages, tasksOf} from './stack_images.js';
import {definitionJson, variablesOf} from './versions.js';

const JOB_EXAMPLE = `job "hello" {
  group "hello" {
    task "hello" {
      driver = "docker"
      config {
        image   = "busybox:1"
        command = "sh"
        args    = ["-c", "while sleep 1; do date; done"]
      }
    }
  }
}
`;
const STACK_EXAMPLE = `services:
  web:
    image: nginx:alpine
    ports: ["8080:80"]
`;

/** @typedef {Record<string, string>} Draft The form's values by name. */
/**
 * @typedef {{job: any, warnings: string[], submission: object, deployed?:
 * any}} Parsed
 */

/** @type {Map<string, Draft>} Text that was not submitted, by page. */
const drafts = new Map();

/**
 * Returns the region that a job names, or ''.
 * @param {any} job
 */
function regionOf(job) {
  return job.Region === 'global' ? '' : job.Region ?? '';
}

/**
 * @param {Draft} draft
 * @return {Promise<Parsed>}
 */
async function parseJob({source, variables, namespace}) {
  const json = source.trimStart().startsWith('{');
  const parsed = json ?
      JSON.parse(source) :
      await send(
          'PUT', 'jobs/parse', {JobHCL: source, Variables: variables},
          {namespace});
  const job = parsed.Job ?? parsed;
  const [named, shown] = [regionOf(job), shownRegion()];
  if (named && shown && named !== shown) {
    throw new Error(
        `The file names region ${named}, but this page shows region ${
            shown}. ` +
        'Select that region in the menu, or change the file.');
  }
  return {
    job: {...job, Namespace: namespace || job.Namespace || 'default'},
    warnings: [],
    submission:
        {Source: source, Variables: variables, Format: json ? 'json' : 'hcl2'},
  };
}

/**
 * Translates a Compose file. An existing stack stays on its network.
 * @param {Draft} draft
 * @param {import('./stack_images.js').Tell} tell
 * @return {Promise<Parsed>}
 */
async function parseStack({source, variables, env, project}, tell) {
  const files = {Name: project, Compose: source, Overlay: variables, Env: env};
  let parsed = await send('PUT', 'compose/parse', files);
  /** @type {{ID: string, TaskGroups: any[]}?} */
  const deployed = await optional(get(jobApi(parsed.Job)));
  if (deployed && !isStack(deployed)) {
    throw new Error(`The job ${deployed.ID} is not a stack. Use another name.`);
  }
  const tasks = tasksOf(deployed);
  if (tasks.some(
          (task) =>
              JSON.stringify(task.Templates ?? []).includes('nomadVar'))) {
    throw new Error(
        'This stack has stored secrets or registry logins. ' +
        'Update it with `jaco apply`, or edit its definition.');
  }
  if (tasks.some((task) => task.Driver !== 'docker')) {
    parsed = await send('PUT', 'compose/parse', {...files, HostNetwork: true});
  }
  if (tasksOf(parsed.Job)[0].Driver === 'docker' &&
      await canKeepData(deployed)) {
    parsed = await parseWithImages(files, deployed, tell);
  }
  return {
    job: parsed.Job,
    deployed,
    warnings: parsed.Warnings ?? [],
    submission: {Source: source, Variables: variables, Format: 'compose'},
  };
}

/**
 * Shows the plan, and submits the job unless it has changed since the plan.
 * @param {Parsed} parsed
 * @param {any} edited The job as it was when the editor opened, or null.
 */
async function planAndRun({job, warnings, submission, deployed}, edited) {
  const plan = await planJob(job);
  const {JobModifyIndex} = plan;
  if (edited?.ID === job.ID && edited.JobModifyIndex !== JobModifyIndex) {
    warnings.push('The job has changed since you opened the editor.');
  }
  if (regionsOf(job).length > 0 && !regionOf(job)) {
    warnings.push(
        `This changes the job in ${regionsOf(job).join(', ')}. ` +
        'The plan shows only one region; `jaco job plan` shows all.');
  }
  return confirmAction({
    title: `${JobModifyIndex ? 'Update' : 'Create'} ${
        qualified(job.ID, job.Namespace)}?`,
    body: deployed ?
        stackPlanView(
            plan, {before: deployed, after: job, origin: 'this file'},
            warnings) :
        planView(plan, warnings),
    verb: 'Run',
    run: async () => {
      const body = {
        Job: job,
        Submission: submission,
        EnforceIndex: true,
        JobModifyIndex
      };
      await send('PUT', 'jobs', body, {namespace: job.Namespace});
      drafts.delete(location.pathname);
      navigate(jobPath(job.ID, job.Namespace));
      return `Submitted ${job.ID}.`;
    },
  });
}

/** @param {HTMLTextAreaElement} area */
export function withLineNumbers(area) {
  const numbers = h('pre', {'aria-hidden': true});
  const update = () => {
    show(numbers, area.value.split('\n').map((line, i) => i + 1).join('\n'));
    numbers.style.top = `${- area.scrollTop}px`;
  };
  area.addEventListener('input', update);
  area.addEventListener('scroll', update);
  update();
  return h('div', {class: 'editor'}, numbers, area);
}

/**
 * Decodes a file as UTF-8, or as UTF-16 with a byte order mark.
 * @param {File} file
 */
async function textOf(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = {0xff: 'utf-16le', 0xfe: 'utf-16be'}[bytes[0]] ?? 'utf-8';
  try {
    return new TextDecoder(encoding, {fatal: true}).decode(bytes);
  } catch (invalid) {
    throw new Error(`Cannot read ${file.name}. Save it as UTF-8.`);
  }
}

/**
 * Returns a text area that can also be filled from a file.
 * @param {string} label
 * @param {string} name
 * @param {Draft} draft
 * @param {string} example If given, this is the main file.
 */
function fileField(label, name, draft, example = '') {
  const area =
      h('textarea', {
        name,
        'rows': example ? 20 : 3,
        'required': Boolean(example),
        'wrap': 'off',
        'spellcheck': 'false',
        'autocapitalize': 'none',
        'aria-label': label,
      },
        draft[name]);
  const fill = (/** @type {string} */ text) => {
    area.value = text;
    area.dispatchEvent(new Event('input', {bubbles: true}));
  };
  const onchange = async (/** @type {any} */ {target}) => {
    const [file] = target.files;
    chooser.value = '';
    if (file) fill(await textOf(file));
  };
  const chooser = h('input', {type: 'file', hidden: true, onchange});
  return [
    h('h2', {}, label,
      toolbar(
          example && !draft[name] &&
              button('Insert an example', () => fill(area.value + example)),
          button('Open a file', () => chooser.click()))),
    chooser, withLineNumbers(area)
  ];
}

/** @param {Draft} draft */
function stackFields(draft) {
  return [
    textInput('Name', 'project', {value: draft.project, required: true}),
    fileField('compose.yaml', 'source', draft, STACK_EXAMPLE),
    fileField('jaco.yaml (optional)', 'variables', draft),
    fileField('.env (optional; enter it again for each update)', 'env', draft),
    quiet(withCode(
        'Builds, secrets and mounted project files need `jaco apply`.')),
  ];
}

/** @param {Draft} draft */
function jobFields(draft) {
  return [
    fileField('Job file (HCL or JSON)', 'source', draft, JOB_EXAMPLE),
    fileField('HCL variables (optional)', 'variables', draft),
    textInput(
        'Namespace', 'namespace',
        {value: draft.namespace, placeholder: 'As in the job file'}),
  ];
}

/**
 * @param {any} job
 * @param {any} source
 * @return {Draft}
 */
function draftOf(job, source) {
  return {
    source: source?.Source ?? definitionJson(job),
    variables: variablesOf(source),
    namespace: job.Namespace,
    project: job.ID,
  };
}

/** @param {any} job */
async function readEditableSource(job) {
  const source = await readSource(job);
  return source?.Format === PROJECT_FORMAT ? null : source;
}

/** @type {import('../router.js').Page} */
export async function editorPage(root, {section, id, namespace, tab}) {
  const job = tab === 'edit' ? await get(jobApi({ID: id}), {namespace}) : null;
  const source = job && await readEditableSource(job);
  const stack = job ? source?.Format === 'compose' : section === 'stacks';
  const page = location.pathname;
  const saved = drafts.get(page);
  const draft = saved ?? (job ? draftOf(job, source) : {});
  const failure = h('div', {role: 'alert'});
  const values = () =>
      /** @type {Draft} */ (Object.fromEntries(new FormData(form)));
  const plan = async () => {
    if (!form.reportValidity()) return;
    show(failure);
    try {
      const parsed = await (stack ? parseStack : parseJob)(
          values(), (text) => show(failure, notice('info', text)));
      show(failure);
      if (form.isConnected) await planAndRun(parsed, job);
    } catch (error) {
      show(failure, notice('bad', withCode(messageOf(error))));
    }
  };
  const discard = () => {
    drafts.delete(page);
    navigate(job ? jobPath(id, namespace) : section);
  };
  /** @type {HTMLFormElement} */
  const form =
      h('form', {
        class: 'card',
        oninput: () => drafts.set(page, values()),
        onsubmit: (event) => event.preventDefault(),
      },
        (stack ? stackFields : jobFields)(draft));
  show(
      root,
      crumbs(
          stack ? link('stacks', 'Stacks') : link('jobs', 'Jobs'),
          job && jobLink(id, namespace)),
      heading(
          job ? plain(`Edit ${id}`) : `Run a ${stack ? 'stack' : 'job'}`,
          button('Discard', discard), button('Plan', plan, {class: 'primary'})),
      saved && notice('info', 'This is the draft that you left earlier.'),
      failure, form);
}
