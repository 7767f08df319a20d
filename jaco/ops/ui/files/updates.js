// Deployments and their health checks.
'use strict';

/** @param {any} group */
function awaitsPromotion(group) {
  return group.DesiredCanaries > 0 && !group.Promoted;
}

/**
 * Returns the number of healthy allocations that the group's next step needs.
 * @param {any} group
 */
function goalOf(group) {
  return awaitsPromotion(group) ? group.DesiredCanaries : group.DesiredTotal;
}

/**
 * @param {any} deployment
 * @param {string} name
 */
function progressRow(deployment, name) {
  const group = deployment.TaskGroups[name];
  const goal = goalOf(group);
  const bar = h('progress', {
    'value': group.HealthyAllocs,
    'max': goal,
    'aria-label': 'Healthy allocations'
  });
  const canaries =
      `${group.DesiredCanaries}${group.Promoted ? ', promoted' : ''}`;
  const due = deployment.Status === 'running' && group.HealthyAllocs < goal &&
      group.RequireProgressBy;
  return [
    plain(name),
    h('span', {}, bar,
      `${group.HealthyAllocs} of ${goal}${
          awaitsPromotion(group) ? ' canaries' : ''}`),
    group.DesiredCanaries > 0 ? canaries : '–', group.PlacedAllocs,
    group.UnhealthyAllocs, due ? moment(due) : '–'
  ];
}

/** @param {any} deployment The job's latest deployment, or null. */
function deploymentPart(deployment) {
  if (!deployment) return [];
  const rows = Object.keys(deployment.TaskGroups)
                   .map((name) => progressRow(deployment, name));
  return [
    h('h2', {}, `Deployment of version ${deployment.JobVersion} `,
      badge(deployment.Status)),
    table(
        ['Group', 'Healthy', 'Canaries', 'Placed', 'Unhealthy', 'Deadline'],
        rows, 'The deployment has no groups.'),
  ];
}

/**
 * Returns boxes for the deployment states that need an operator's attention.
 * @param {any} job
 * @param {any[]} deployments Ordered newest first.
 */
function deploymentBoxes(job, [latest, former]) {
  if (!latest || latest.JobVersion !== job.Version) return [];
  const box =
      (/** @type {string} */ severity, /** @type {string} */ what,
       next = '') => [problemBox({severity, what, next})];
  const groups = Object.values(latest.TaskGroups);
  const scope =
      job.Namespace === 'default' ? '' : ` --namespace ${job.Namespace}`;
  if (latest.Status === 'failed') {
    return box(
        'warning', latest.StatusDescription,
        `fix the job file, or run \`jaco job revert ${job.ID} VERSION${
            scope}\``);
  }
  if (latest.Status === 'paused') {
    return box(
        'note', 'the deployment is paused',
        `\`jaco deployment resume ${latest.ID.slice(0, 8)}${scope}\``);
  }
  if (latest.Status === 'running' &&
      groups.every((group) => group.HealthyAllocs >= goalOf(group)) &&
      groups.some((group) => awaitsPromotion(group) && !group.AutoPromote)) {
    return box(
        'note', 'the canaries are healthy and waiting for promotion',
        `\`jaco job promote ${job.ID}${scope}\``);
  }
  if (!former?.StatusDescription.includes(' - rolling back')) return [];
  return box(
      'note', `version ${former.JobVersion}: ${former.StatusDescription}`);
}

/**
 * Returns the health badges. Only a running allocation is shown as healthy.
 * @param {any} allocation
 */
function healthOf({DeploymentStatus: status, ClientStatus: state}) {
  const words = [
    ...status?.Canary ? ['canary'] : [],
    ...status?.Healthy && state === 'running' ? ['healthy'] : [],
    ...status?.Healthy === false ? ['unhealthy'] : [],
  ];
  if (words.length === 0) return '–';
  return h('span', {}, ...words.flatMap((word) => [badge(word), ' ']));
}

/** @type {Record<string, string>} */
const CHECK_WORDS = {
  success: 'passing',
  failure: 'failing'
};

const FAILING_SHOWN = 5;

/**
 * Returns boxes for the first few failing checks of a job, with their output.
 * @param {any} job
 */
async function failingCheckBoxes(job) {
  /** @type {any[]} */
  const groups = job.TaskGroups;
  const names = groups.flatMap((group) => [group, ...group.Tasks])
                    .flatMap((owner) => owner.Services ?? [])
                    .filter((service) => service.Checks?.length > 0)
                    .map((service) => service.Name);
  const lists = await Promise.all([...new Set(names)].map(
      (name) =>
          ask(`service/${encodeURIComponent(name)}?stale`).catch(() => [])));
  return lists.flat()
      .filter((entry) => entry.JobID === job.ID)
      .flatMap(
          (entry) =>
              Object.values(entry.Checks ?? [])
                  .filter((check) => check.Status === 'failure')
                  .map(
                      (check) => `check ${check.Check} of allocation ${
                          entry.AllocID.slice(0, 8)} fails: ${check.Output}`))
      .slice(0, FAILING_SHOWN)
      .map((what) => problemBox({severity: 'warning', what, next: ''}));
}

/** @param {any[]} checks */
function checksPart(checks) {
  if (checks.length === 0) return [];
  const rows = checks.map(
      (check) =>
          [check.Service, plain(check.Check),
           badge(CHECK_WORDS[check.Status] ?? check.Status),
           plain(check.Output)]);
  return [
    h('h2', {}, 'Checks'),
    table(['Service', 'Check', 'Status', 'Output'], rows, ''),
  ];
}
