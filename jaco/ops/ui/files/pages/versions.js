// A job's definition and its earlier versions.

import {send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {h} from '../core/dom.js';
import {age, plain} from '../core/format.js';
import {refresh} from '../core/live.js';
import {currentQuery, setQuery} from '../core/location.js';
import {badge, button, card, collapsed, picker, quiet, textInput, toolbar} from '../core/widgets.js';

import {may, rollBack} from './job_actions.js';
import {jobApi, versionName} from './job_model.js';
import {diffView} from './plan.js';

// Members that describe the state of a job rather than define it.
const STATE_MEMBERS = [
  'report', 'Status', 'StatusDescription', 'Stable', 'Stop', 'Version',
  'VersionTag', 'SubmitTime', 'CreateIndex', 'ModifyIndex', 'JobModifyIndex',
  'NextLaunch', 'LastSkippedLaunch', 'WaitingGroups'
];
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
  return [
    card(
        [
          `Definition of ${versionName(job)}`,
          source && toolbar(choice('As submitted', false), choice('JSON', true))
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
    return card(
        title,
        Diffs?.[i] ?
            diffView(Diffs[i]) :
            quiet('This is the oldest version that the cluster keeps.'),
        collapsed('Full definition', h('pre', {}, plain(definitionJson(one)))));
  });
  return [Versions.length > 2 && toolbar(comparisonPicker(Versions)), cards];
}
