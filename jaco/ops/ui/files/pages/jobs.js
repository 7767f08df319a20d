// The lists of jobs and Compose stacks.

import {h} from '../core/dom.js';
import {age} from '../core/format.js';
import {compareText, listCard} from '../core/list.js';
import {live} from '../core/live.js';
import {jobPath} from '../core/location.js';
import {can} from '../core/session.js';
import {badge, heading, linkButton} from '../core/widgets.js';

import {briefly, healthRank, healthyGauge, readJobs} from './health.js';
import {isParent, isStack, jobLink, typeOf} from './job_model.js';

export const JOB_COLUMNS =
    ['Name', 'Health', 'Type', 'Healthy replicas', 'Submitted'];

/** @param {any} deployment */
function deploymentState({Status, StatusDescription}) {
  if (Status === 'paused') return 'deployment paused';
  return StatusDescription.includes('manual promotion') ? 'needs promotion' :
                                                          'deploying';
}

/** @param {any} job */
export function jobRow(job) {
  const {Pending, Running, Dead} = job.JobSummary.Children;
  const problem = job.report?.problems[0];
  return [
    [
      jobLink(job.ID, job.Namespace),
      problem &&
          h('small', {}, briefly(problem.replicas[0]?.why ?? problem.what))
    ],
    [
      badge(job.health),
      job.deployment && badge('info', deploymentState(job.deployment))
    ],
    typeOf(job),
    isParent(job) ? `Runs: ${Pending + Running} active, ${Dead} finished` :
                    healthyGauge(job.report),
    age(job.SubmitTime),
  ];
}

/**
 * Returns the jobs whose parent is not in the list.
 * @param {any[]} jobs
 */
export function withoutChildren(jobs) {
  const paths = new Set(jobs.map((job) => jobPath(job.ID, job.Namespace)));
  return jobs.filter((job) => !paths.has(jobPath(job.ParentID, job.Namespace)));
}

/**
 * @param {string} noun
 * @param {any[]} items
 * @return {import('../core/list.js').List}
 */
export function jobList(noun, items) {
  return {
    noun,
    items,
    text: (job) => `${job.ID} ${job.Name} ${job.Namespace}`,
    filters: {
      health: (job) => job.health,
      type: typeOf,
      namespace: (job) => job.Namespace,
      pool: (job) => job.NodePool,
    },
    sorts: {
      Name: (job) => job.ID,
      Health: (job) => healthRank(job.health),
      Submitted: (job) => job.SubmitTime,
    },
    columns: JOB_COLUMNS,
    row: jobRow,
  };
}

/** @type {import('../router.js').Page} */
export function jobsPage(root, {section}, signal) {
  const stacks = section === 'stacks';
  root.append(heading(
      stacks ? 'Compose stacks' : 'Jobs',
      can('register-job') &&
          linkButton(`${section}/run`, stacks ? 'Run a stack' : 'Run a job')));
  return live(root, signal, readJobs, (all, redraw) => {
    const jobs = stacks ? all.filter(isStack) : withoutChildren(all);
    jobs.sort(
        (a, b) => healthRank(a.health) - healthRank(b.health) ||
            compareText(a.ID, b.ID));
    return listCard(jobList(section, jobs), redraw);
  });
}
