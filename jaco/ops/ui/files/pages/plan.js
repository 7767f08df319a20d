// Job diffs, and the results of the scheduler's dry runs.

import {send} from '../core/api.js';
import {h} from '../core/dom.js';
import {counted, duration, plain, withCode} from '../core/format.js';
import {collapsed, notice, quiet} from '../core/widgets.js';

import {jobApi} from './job_model.js';
import {stackChanges} from './stack_changes.js';

const UPDATES = Object.entries({
  Place: 'to create',
  Canary: 'to create as canary',
  DestructiveUpdate: 'to replace',
  InPlaceUpdate: 'to update in place',
  Migrate: 'to move',
  Stop: 'to stop',
  Preemptions: 'of other jobs to preempt',
  Ignore: 'unchanged',
});

/**
 * @param {string} name
 * @param {string} value
 */
function fieldText(name, value) {
  const isNanoseconds =
      /(Time|Timeout|Deadline|Delay|Interval|Stagger)$/.test(name) &&
      /^\d+000000$/.test(value);
  return plain(`${name}: ${value}`) +
      (isNanoseconds ? ` (${duration(Number(value) / 1e6)})` : '');
}

/**
 * Returns the lines for the changed fields of a block and the blocks in it.
 * @param {any} block
 * @param {string[]} path
 * @return {Node[]}
 */
function diffLines(block, path) {
  const lines = [];
  for (const {Type, Name, Old, New} of block.Fields ?? []) {
    if (Type === 'None') continue;
    if (Type !== 'Added') lines.push(h('del', {}, '- ', fieldText(Name, Old)));
    if (Type !== 'Deleted') {
      lines.push(h('ins', {}, '+ ', fieldText(Name, New)));
    }
  }
  if (lines.length > 0) {
    lines.unshift(h('b', {}, plain(path.join(' › ') || 'job')));
  }
  for (const [member, kind] of [
           ['Objects', ''], ['TaskGroups', 'group '], ['Tasks', 'task ']]) {
    for (const inner of block[member] ?? []) {
      lines.push(...diffLines(inner, [...path, kind + inner.Name]));
    }
  }
  return lines;
}

/** @param {any} diff */
export function diffView(diff) {
  const lines = diffLines(diff, []);
  return lines.length > 0 ? h('div', {class: 'diff'}, lines) :
                            quiet('The definition does not change.');
}

/**
 * Returns a sentence for each group that cannot be placed.
 * @param {any} result An evaluation or a plan.
 * @param {string} noun What the job calls a group.
 */
export function placementFailures(result, noun = 'Group') {
  return Object.entries(result?.FailedTGAllocs ?? {}).map(([group, why]) => {
    const reasons = [
      ...Object.entries(why.ConstraintFiltered ?? {})
          .map(([rule,
                 count]) => `${counted(count, 'node')} excluded by ${rule}`),
      ...Object.entries(why.DimensionExhausted ?? {})
          .map(
              ([what, count]) =>
                  `${counted(count, 'node')} without capacity: ${what}`),
    ];
    return plain(
        `${noun} ${group} cannot be placed: ` +
        (reasons.join(', ') || 'no node is ready in its datacenters'));
  });
}

/** @param {any} job */
export function planJob(job) {
  return send(
      'PUT', jobApi(job, '/plan'), {Job: job, Diff: true},
      {namespace: job.Namespace});
}

/**
 * @param {any} plan
 * @param {string[]} warnings Shown in addition to those of the plan.
 */
export function planView(plan, warnings = []) {
  const effects =
      Object.entries(plan.Annotations.DesiredTGUpdates).map(([
                                                              group, counts
                                                            ]) => {
        const parts =
            UPDATES.filter(([name]) => counts[name] > 0)
                .map(([name,
                       text]) => `${counted(counts[name], 'replica')} ${text}`);
        return h(
            'p', {}, h('b', {}, plain(group)), ': ',
            parts.join(', ') || 'no replicas');
      });
  const diff = diffView(plan.Diff);
  return [
    [...placementFailures(plan), ...warnings, plan.Warnings].map(
        (text) => text && notice('warn', withCode(text))),
    effects.length > 0 && notice('info', effects),
    plan.Diff.Type === 'Added' ? collapsed('All fields of the new job', diff) :
                                 diff,
  ];
}

// As with Docker, it is normal that an update discards a container's own files.
const USUAL_LOSS = / has no volume, so the files in its present containers/;

/**
 * Like `planView`, for a change of a stack.
 * @param {any} plan
 * @param {{before: any, after: any, origin: string}} change See `stackChanges`.
 * @param {string[]} warnings
 */
export function stackPlanView(plan, {before, after, origin}, warnings = []) {
  const replaced = Object.entries(plan.Annotations.DesiredTGUpdates)
                       .filter(([, counts]) => counts.DestructiveUpdate > 0)
                       .map(([name]) => name);
  const inStackTerms = (/** @type {string} */ text) =>
      text.replace(/^Group (".*?") of job ".*?"/, 'Service $1');
  // The list of warnings follows their count.
  const ofPlan = `${plan.Warnings}`
                     .split('\n* ')
                     .slice(1)
                     .filter((text) => !USUAL_LOSS.test(text))
                     .map(inStackTerms);
  return [
    [...placementFailures(plan, 'Service'), ...warnings, ...ofPlan].map(
        (text) => text && notice('warn', withCode(text))),
    notice('info', stackChanges(before, after, origin)),
    replaced.length > 0 &&
        quiet(plain(
            `This replaces the replicas of ${replaced.join(', ')}. As in any ` +
            'update, new containers keep only what is in volumes.')),
    collapsed('Changes of the job', diffView(plan.Diff)),
  ];
}
