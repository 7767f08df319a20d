// A job's definition and its earlier versions.

import {read, send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h} from '../core/dom.js';
import {age, plain, withCode} from '../core/format.js';
import {refresh} from '../core/live.js';
import {currentQuery, setQuery} from '../core/location.js';
import {badge, button, card, collapsed, notice, picker, quiet, textInput, toolbar} from '../core/widgets.js';

import {may, rollBack} from './job_actions.js';
import {isStack, jobApi, readSource, versionName} from './job_model.js';
import {diffView} from './plan.js';
import {stackChanges} from './stack_changes.js';

// Members that describe the state of a job rather than define it.
const STATE_MEMBERS = [
  'report', 'Status', 'StatusDescription', 'Stable', 'Stop', 'Version',
  'VersionTag', 'SubmitTime', 'CreateIndex', 'ModifyIndex', 'JobModifyIndex',
  'NextLaunch', 'LastSkippedLaunch', 'WaitingGroups'
];
const EARLIER_SOURCES_MAX = 5;
// Strings, comments and literals, which look alike in HCL, JSON and YAML.
const TOKENS =
    /("(?:[^"\\]|\\.)*"?:?|^\s*(?:#|\/\/).*|\b(?:true|false|\d+)(?=,?$))/;

/** @param {any} job */
export function definitionJson(job) {
  const members =
      Object.entries(job).filter(([name]) => !STATE_MEMBERS.includes(name));
  return JSON.stringify(
      Object.fromEntries(members), (name, value) => value ?? undefined, 2);
}

/**
 * Returns the variables of a submission as the text of a variable file.
 * @param {any} source
 */
export function variablesOf(source) {
  // Lists and maps are already written as HCL.
  const literal = (/** @type {string} */ text) => ['[', '{'].includes(text[0]) ?
      text :
      JSON.stringify(text);
  const flags = Object.entries(source?.VariableFlags ?? {})
                    .map(([name, value]) => `${name} = ${literal(value)}`);
  return [source?.Variables, ...flags].filter(Boolean).join('\n');
}

/** @param {string} token */
function highlighted(token) {
  if (token.startsWith('"')) {
    return token.endsWith(':') ? token : h('i', {class: 'good'}, token);
  }
  return h('i', {class: /^\w/.test(token) && 'info'}, token);
}

/** @param {string} text */
function sourceView(text) {
  const lines = text.trimEnd().split(/\r?\n/).map(
      (line) => plain(line).split(TOKENS).map(
          (part, i) => i % 2 ? highlighted(part) : part));
  return h(
      'pre', {class: 'source'}, lines.map((line) => h('span', {}, line, '\n')));
}

/**
 * Returns the job's file with its `Version`, or null. Scaling or restarting a
 * stack creates a revision without files, so it gets the latest that has any.
 * @param {any} job
 */
export async function readDefinition(job) {
  let source = await readSource(job);
  if (source || !isStack(job)) return source;
  const {Versions} =
      await read(jobApi(job, '/versions'), {namespace: job.Namespace});
  for (const one of Versions.slice(1, EARLIER_SOURCES_MAX + 1)) {
    source = await readSource(one);
    if (source) break;
  }
  return source;
}

/**
 * Says what the definition of a stack leaves out.
 * @param {any} job
 * @param {any} source
 */
function stackSourceNote(job, source) {
  if (!source) {
    return quiet(withCode(
        may(job, 'register-job') ?
            'The Compose file is not stored. ' +
                '`jaco apply` stores it with the next change.' :
            'Only those who may deploy this stack can see its Compose file.'));
  }
  return source.Version !== job.Version &&
      notice('info',
             `This is the file of ${versionName(job, source.Version)}. ` +
                 'Later revisions were made without a file.');
}

/**
 * @param {any} job
 * @param {any} source
 * @param {() => void} redraw
 */
export function definitionView(job, source, redraw) {
  const asJson = !source || currentQuery().view === 'json';
  const choice = (/** @type {string} */ text, /** @type {boolean} */ json) =>
      button(text, () => {
        setQuery({view: json ? 'json' : null});
        redraw();
      }, {'aria-pressed': json === asJson});
  const variables = !asJson && variablesOf(source);
  const isCompose = source?.Format.startsWith('compose');
  return [
    isStack(job) && (!source || !asJson) && stackSourceNote(job, source),
    card(
        [
          `Definition of ${
              versionName(job, asJson ? job.Version : source.Version)}`,
          source &&
              toolbar(
                  choice(isCompose ? 'Compose file' : 'As submitted', false),
                  choice('JSON', true))
        ],
        sourceView(asJson ? definitionJson(job) : source.Source)),
    variables &&
        card(
            source.Format === 'compose' ? 'jaco.yaml' : 'Variables',
            sourceView(variables)),
  ];
}

/** @param {any} job A version of a job. */
function tagButton(job) {
  const {Version, VersionTag: tag, Namespace: namespace} = job;
  const verb = tag ? 'Untag' : 'Tag';
  const run = (/** @type {FormData} */ form) => {
    const name = encodeURIComponent(tag?.Name ?? form.get('name'));
    const path = jobApi(job, `/versions/${name}/tag`);
    return tag ? send('DELETE', path, undefined, {namespace}) :
                 send('PUT', path, {Version}, {namespace});
  };
  const title = `${verb} ${versionName(job)}?`;
  const ask = () => confirmAction({
    title,
    body: [
      'The cluster keeps a version for as long as it has a tag.',
      !tag && textInput('Name', 'name', {required: true})
    ],
    verb,
    run,
  });
  return button(verb, ask);
}

/** @param {any[]} versions */
function comparisonPicker(versions) {
  const options = [
    ['', 'Compare with the one before'],
    ...versions.map(
        (one) => [`${one.Version}`, `Compare with ${versionName(one)}`]),
  ];
  return picker('Comparison', options, currentQuery().against, (against) => {
    setQuery({against});
    refresh();
  });
}

/**
 * @param {any} base The version that `job` is compared with, if any.
 * @param {any} job
 * @param {any} diff
 */
function changesView(base, job, diff) {
  const noun = isStack(job) ? 'revision' : 'version';
  if (!diff) return quiet(`This is the oldest ${noun} that the cluster keeps.`);
  if (!isStack(job) || !base) return diffView(diff);
  return [
    stackChanges(base, job, versionName(job)),
    collapsed('Changes of the job', diffView(diff))
  ];
}

/**
 * @param {any} job
 * @param {{Versions: any[], Diffs: any[]?}} history
 */
export function versionsView(job, {Versions, Diffs}) {
  const cards = Versions.map((one, i) => {
    const title = [
      versionName(one).replace(/^./, (first) => first.toUpperCase()),
      i === 0 && badge('current'),
      one.Stable && badge('stable'),
      one.Stop && badge('stopped'),
      one.VersionTag && badge('', plain(one.VersionTag.Name)),
      h('small', {}, age(one.SubmitTime)),
      toolbar(
          may(job, 'submit-job') && tagButton(one),
          i > 0 && !one.Stop && may(job, 'revert-job') &&
              button('Roll back to this', () => rollBack(job, one.Version))),
    ];
    const {against} = currentQuery();
    const base = against ?
        Versions.find(({Version}) => `${Version}` === against) :
        Versions[i + 1];
    return card(
        title, changesView(base, one, Diffs?.[i]),
        collapsed('Full definition', h('pre', {}, plain(definitionJson(one)))));
  });
  return [Versions.length > 2 && toolbar(comparisonPicker(Versions)), cards];
}
