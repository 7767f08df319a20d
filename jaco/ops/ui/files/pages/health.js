// Reads and shows the server's verdicts. The web UI never judges health itself.

import {optional, read} from '../core/api.js';
import {h} from '../core/dom.js';
import {counted, plain, withCode} from '../core/format.js';
import {jobPath, ROOT} from '../core/location.js';
import {can} from '../core/session.js';
import {badge, collapsed, gauge, link, linkButton, toneOf} from '../core/widgets.js';

import {isInProgress} from './job_model.js';

const PROBLEMS_SHOWN = 5;
const WORST_FIRST =
    ['failing', 'degraded', 'starting', 'healthy', 'complete', 'stopped'];
/** @type {Record<string, string>} */
const SEVERITIES = {
  broken: 'Broken',
  warning: 'Warning',
  note: 'Note'
};

/**
 * Shortens a reason to one line, without the HTML body of a check's response.
 * The allocation's page has the whole output.
 * @param {string} why
 */
export function briefly(why) {
  return plain(why.split(/\n|: <(?:html|!doctype)/i)[0]);
}

/** @param {string} health */
export function healthRank(health) {
  return WORST_FIRST.indexOf(health);
}

/**
 * Returns the health of a job and its replicas, or undefined.
 * @param {string} job
 * @param {string} namespace
 */
export async function readJobHealth(job, namespace) {
  return (await optional(read('jobs/health', {namespace, job})))?.jobs[0];
}

/**
 * Returns job stubs, each with its `report`, `health` and active `deployment`.
 * @param {string} namespace
 * @param {string} prefix
 * @return {Promise<any[]>}
 */
export async function readJobs(namespace = '*', prefix = '') {
  const [jobs, health, deployments] = await Promise.all([
    read('jobs', {namespace, prefix, meta: true}),
    optional(read('jobs/health', {namespace})),
    optional(read('deployments', {namespace})),
  ]);
  const reports = new Map();
  for (const one of health?.jobs ?? []) {
    reports.set(jobPath(one.id, one.namespace), one);
  }
  const active = new Map();
  for (const one of deployments?.filter(isInProgress) ?? []) {
    active.set(jobPath(one.JobID, one.Namespace), one);
  }
  for (const job of jobs) {
    job.deployment = active.get(jobPath(job.ID, job.Namespace));
    job.report = reports.get(jobPath(job.ID, job.Namespace));
    job.health = job.report?.health ?? job.Status;
  }
  return jobs;
}

/**
 * Returns the verdict on an allocation, or undefined if it has been replaced.
 * @param {{replicas: any[]}|undefined} report
 * @param {string} id
 */
export function replicaOf(report, id) {
  return report?.replicas?.find(({allocation}) => allocation === id);
}

/** @param {{healthy: number, desired: number}|undefined} counts */
export function healthyGauge(counts) {
  if (!counts?.desired) return null;
  const {healthy, desired} = counts;
  return gauge(healthy, desired, `${healthy} of ${desired}`, 'good');
}

/**
 * Returns one badge with a count for each distinct state.
 * @param {string[]} states
 */
export function tally(states) {
  return [...new Set(states)].map(
      (state) => badge(
          state, `${states.filter((one) => one === state).length} ${state}`));
}

/**
 * @param {any} problem
 * @param {boolean} onJobPage If true, the notice does not link to its job.
 * @param {Set<string>} named The allocations that earlier notices are about.
 */
function problemNotice(problem, onJobPage, named) {
  const {severity, what, next, job, namespace} = problem;
  const path = problem.link?.replace('/ui/', '');
  /** @type {any[]} */
  const all = problem.replicas ?? [];
  const replicas = all.filter(({allocation}) => !named.has(allocation));
  for (const {allocation} of replicas) named.add(allocation);
  const text =
      h('div', {}, h('b', {}, SEVERITIES[severity]), ' ', withCode(what),
        replicas.slice(0, 2).map(
            ({allocation, name, node, why}) =>
                h('p', {}, link(`allocations/${allocation}`, name),
                  briefly(` on ${node}: ${why}`))),
        next && !job && h('p', {class: 'quiet'}, 'Next: ', withCode(next)));
  const [first] = replicas;
  return h(
      'div', {class: `problem notice ${toneOf(severity)}`}, text,
      first && can('read-logs', namespace, job) &&
          linkButton(
              `allocations/${first.allocation}/logs`, 'Read logs',
              {task: first.task}),
      path && !onJobPage && ROOT + path !== location.pathname &&
          linkButton(
              path, job && !what.startsWith('stack ') ? 'Open job' : 'Open'));
}

/**
 * @param {any[]} problems
 * @param {boolean} onJobPage
 */
export function problemList(problems = [], onJobPage = false) {
  const named = new Set();
  const notices = problems.map((one) => problemNotice(one, onJobPage, named));
  const rest = notices.splice(PROBLEMS_SHOWN);
  return h(
      'div', {'class': 'stack', 'id': 'problems', 'data-key': 'problems'},
      notices,
      rest.length > 0 &&
          collapsed(
              counted(rest.length, 'more problem'),
              h('div', {class: 'stack'}, rest)));
}
