// Deployments and evaluations.

import {read, send} from '../core/api.js';
import {confirmAction} from '../core/dialog.js';
import {age, plain} from '../core/format.js';
import {listCard} from '../core/list.js';
import {live} from '../core/live.js';
import {badge, button, card, gauge, heading, quiet, table, toolbar} from '../core/widgets.js';

import {may} from './job_actions.js';
import {isInProgress, isStack, jobLink, newestFirst, statusText, versionName} from './job_model.js';
import {placementFailures} from './plan.js';

const CHANGES = {
  Promote: {
    route: 'promote',
    request: {All: true},
    body: 'The new version replaces the remaining replicas.'
  },
  Pause: {
    route: 'pause',
    request: {Pause: true},
    body: 'No more replicas are replaced until you resume.'
  },
  Resume: {
    route: 'pause',
    request: {Pause: false},
    body: 'The deployment continues to replace replicas.'
  },
  Unblock: {
    route: 'unblock',
    request: {},
    body: 'This region accepts the version without waiting for the others.'
  },
  Fail: {
    route: 'fail',
    request: {},
    body: 'The deployment stops. With auto_revert, the job rolls back.'
  },
};

/** @param {any} group */
function awaitsPromotion(group) {
  return group.DesiredCanaries > 0 && !group.Promoted;
}

/**
 * Returns whether a multiregion deployment waits for other regions.
 * @param {any} deployment
 */
export function awaitsRegions(deployment) {
  return ['pending', 'blocked'].includes(deployment?.Status);
}

/**
 * @param {any} job
 * @param {any} deployment
 */
function deploymentButtons(job, deployment) {
  const offer = (/** @type {keyof CHANGES} */ verb, attributes = {}) => {
    const {route, request, body} = CHANGES[verb];
    const action = {
      title: `${verb} the deployment of ${job.ID}?`,
      body,
      verb,
      danger: verb === 'Fail',
      run: () => send(
          'PUT', `deployment/${route}/${deployment.ID}`, request,
          {namespace: job.Namespace}),
    };
    // The server does not tell the web UI about `unblock-deployment`.
    const capability =
        verb === 'Unblock' ? 'submit-job' : `${route}-deployment`;
    return may(job, capability) &&
        button(verb, () => confirmAction(action), attributes);
  };
  const fail = offer('Fail', {class: 'danger'});
  if (awaitsRegions(deployment)) {
    return toolbar(deployment.Status === 'blocked' && offer('Unblock'), fail);
  }
  const waiting = Object.values(deployment.TaskGroups).filter(awaitsPromotion);
  const disabled =
      waiting.some((group) => group.HealthyAllocs < group.DesiredCanaries);
  return toolbar(
      waiting.length > 0 && offer('Promote', {
        class: 'primary',
        disabled,
        title: disabled && 'The canaries are not healthy yet'
      }),
      offer(deployment.Status === 'paused' ? 'Resume' : 'Pause'), fail);
}

/**
 * @param {any} job
 * @param {any} deployment
 * @param {any[]} allocations The result of `withVerdicts`.
 */
export function deploymentCard(job, deployment, allocations) {
  const {Status, JobVersion, TaskGroups} = deployment;
  // A deployment counts a replica as unhealthy only at its deadline.
  const failing = allocations.filter(
      (one) => isInProgress(deployment) && one.JobVersion === JobVersion &&
          one.replica?.health === 'failing');
  const rows = Object.entries(TaskGroups).map(([name, group]) => {
    const canaries = awaitsPromotion(group);
    const goal = canaries ? group.DesiredCanaries : group.DesiredTotal;
    const done = group.HealthyAllocs;
    return [
      name,
      gauge(done, goal, `${done} of ${goal}${canaries ? ' canaries' : ''}`),
      `${group.DesiredCanaries}${group.Promoted ? ', promoted' : ''}`,
      group.PlacedAllocs,
      Math.max(
          group.UnhealthyAllocs,
          failing.filter((one) => one.TaskGroup === name).length),
      Status === 'running' && done < goal ? age(group.RequireProgressBy) : '–',
    ];
  });
  return card(
      [
        `Deployment of ${versionName(job, JobVersion)}`,
        Status === 'running' ? badge('info', 'in progress') : badge(Status),
        (isInProgress(deployment) || awaitsRegions(deployment)) &&
            deploymentButtons(job, deployment)
      ],
      quiet(plain(statusText(job, deployment))),
      table(
          [
            isStack(job) ? 'Service' : 'Group', 'Progress', 'Canaries',
            'Placed', 'Unhealthy', 'Deadline'
          ],
          rows));
}

/**
 * @param {any[]} evaluations
 * @param {() => void} redraw
 */
export function evaluationList(evaluations, redraw) {
  return listCard(
      {
        noun: 'evaluations',
        items: newestFirst(evaluations),
        text: (one) => `${one.ID} ${one.JobID}`,
        filters:
            {status: (one) => one.Status, trigger: (one) => one.TriggeredBy},
        columns: ['ID', 'Job', 'Status', 'Trigger', 'Created', 'Details'],
        row: (one) =>
            [one.ID.slice(0, 8), jobLink(one.JobID, one.Namespace),
             badge(one.Status), one.TriggeredBy, age(one.CreateTime),
             placementFailures(one).join('. ') || one.StatusDescription],
      },
      redraw);
}

/** @type {import('../router.js').Page} */
export function evaluationsPage(root, place, signal) {
  root.append(heading('Evaluations'));
  return live(
      root, signal, () => read('evaluations', {namespace: '*'}),
      evaluationList);
}
