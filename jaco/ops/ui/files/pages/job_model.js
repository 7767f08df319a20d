// Facts about the JSON of jobs and allocations.

import {optional, read} from '../core/api.js';
import {jobPath} from '../core/location.js';
import {link} from '../core/widgets.js';

/** @param {any} job */
export function isStack(job) {
  return Boolean(job.Meta?.['jaco.compose']);
}

/**
 * Returns whether the job only launches other jobs.
 * @param {any} job
 */
export function isParent(job) {
  return !job.ParentID && Boolean(job.Periodic || job.ParameterizedJob);
}

/** @param {any} job */
export function typeOf(job) {
  if (isStack(job)) return 'stack';
  if (!isParent(job)) return job.Type;
  return job.ParameterizedJob ? 'parameterized' : 'periodic';
}

/**
 * Names a version as the job's commands do. Revisions of stacks count from 1.
 * @param {any} job
 * @param {number} version
 */
export function versionName(job, version = job.Version) {
  return isStack(job) ? `revision ${version + 1}` : `version ${version}`;
}

/**
 * Returns the job's path in the API.
 * @param {{ID: string}} job
 * @param {string} rest
 */
export function jobApi(job, rest = '') {
  return `job/${encodeURIComponent(job.ID)}${rest}`;
}

/**
 * Returns the file that the job was submitted as, or null.
 * @param {any} job
 */
export function readSource(job) {
  return optional(read(
      jobApi(job, '/submission'),
      {namespace: job.Namespace, version: job.Version}));
}

/**
 * Returns `name`, followed by its namespace unless that is the default one.
 * @param {string} name
 * @param {string} namespace
 */
export function qualified(name, namespace) {
  return namespace === 'default' ? name : `${name} (${namespace})`;
}

/**
 * @param {string} id
 * @param {string} namespace
 */
export function jobLink(id, namespace) {
  return link(jobPath(id, namespace), qualified(id, namespace));
}

/**
 * Returns a link to the list that has the job.
 * @param {any} job
 */
export function listLink(job) {
  return isStack(job) ? link('stacks', 'Stacks') : link('jobs', 'Jobs');
}

/** @param {any} alloc */
export function isActive(alloc) {
  return ['pending', 'running'].includes(alloc.ClientStatus);
}

/** @param {any} deployment */
export function isInProgress(deployment) {
  return ['running', 'paused'].includes(deployment?.Status);
}

/**
 * Returns the regions of a multiregion job, or none.
 * @param {{Multiregion?: {Regions: {Name: string}[]}}} job
 */
export function regionsOf(job) {
  return job.Multiregion?.Regions?.map(({Name}) => Name) ?? [];
}

/** @param {any[]} rows */
export function newestFirst(rows) {
  return [...rows].sort((a, b) => b.CreateIndex - a.CreateIndex);
}

/**
 * Returns the image or the command of a task.
 * @param {any} task
 */
export function programOf(task) {
  return task.Config?.image ?? task.Config?.command ?? task.Driver;
}
