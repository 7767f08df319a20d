// The views of jobs, nodes, allocations and their logs.
'use strict';

const LOG_BYTES = 16384;

/**
 * Returns `name`, followed by its namespace unless that is the default one.
 * @param {string} name
 * @param {string} namespace
 */
function qualified(name, namespace) {
  return plain(namespace === 'default' ? name : `${name} (${namespace})`);
}

/**
 * @param {string} id
 * @param {string} namespace
 */
function jobLink(id, namespace) {
  const rest = namespace === 'default' ? '' : `/${namespace}`;
  return h(
      'a', {href: `#/job/${encodeURIComponent(id)}${rest}`},
      qualified(id, namespace));
}

/** @param {any} summary */
function countsOf(summary) {
  const groups = Object.values(summary?.Summary ?? {});
  const states =
      ['Running', 'Starting', 'Queued', 'Failed', 'Lost', 'Complete'];
  return h('span', {}, ...states.flatMap((state) => {
    const count = groups.reduce((sum, group) => sum + group[state], 0);
    const word = state.toLowerCase();
    return count === 0 ? [] : [badge(word, `${count} ${word}`), ' '];
  }));
}

/** @param {any} host */
function hostRow(host) {
  const resting =
      host.SchedulingEligibility === 'eligible' ? 'ready' : 'ineligible';
  const state = host.Status !== 'ready' ? host.Status :
      host.Drain                        ? 'draining' :
                                          resting;
  const drivers = Object.entries(host.Drivers ?? {})
                      .map(
                          ([name, driver]) => driver.Healthy ?
                              name :
                              `no ${name} (${driver.HealthDescription})`);
  return [
    plain(host.Name), badge(state), host.Datacenter, host.Address,
    plain(drivers.join(', ')), host.ID.slice(0, 8)
  ];
}

/**
 * Returns those of the labels "periodic" and "parameterized" that apply to the
 * job. The underlying fields are booleans in a job list, and a block or null in
 * a full job.
 * @param {any} job
 */
function kindsOfParent(job) {
  return [
    ...job.Periodic ? ['periodic'] : [],
    ...job.ParameterizedJob && !job.Dispatched ? ['parameterized'] : [],
  ];
}

/** @param {any} job */
function typeOf(job) {
  return [job.Type, ...kindsOfParent(job)].join(', ');
}

/** @param {any} job */
function statusOf(job) {
  if (job.Stop) return badge('stopped');
  return badge(job.Status, job.Status === 'dead' ? 'finished' : job.Status);
}

/** @param {any} summary */
function childrenOf({Children: {Pending, Running, Dead}}) {
  const counts =
      Object.entries({running: Running, pending: Pending, finished: Dead})
          .filter(([, count]) => count > 0)
          .map(([word, count]) => `${count} ${word}`);
  return `Children: ${counts.join(', ') || 'none'}`;
}

/**
 * @param {any[]} jobs
 * @param {string} empty
 */
function jobTable(jobs, empty) {
  const rows = jobs.map(
      (job) =>
          [jobLink(job.ID, job.Namespace), statusOf(job), typeOf(job),
           kindsOfParent(job).length > 0 ? childrenOf(job.JobSummary) :
                                           countsOf(job.JobSummary),
           moment(job.SubmitTime)]);
  return table(
      ['Job', 'Status', 'Type', 'Allocations', 'Submitted'], rows, empty);
}

/**
 * Lists jobs and nodes. A child job is listed only if its parent is not.
 * @param {string} prefix
 */
async function jobsView(prefix) {
  const [jobs, hosts] = await Promise.all([
    askList('jobs', prefix),
    askList('nodes').catch((error) => ({rows: [], more: quiet(error.message)})),
  ]);
  const ids = new Set(jobs.rows.map((job) => `${job.Namespace}/${job.ID}`));
  return [
    h('h1', {}, 'Jobs'),
    finder('jobs', prefix),
    jobTable(
        jobs.rows.filter((job) => !ids.has(`${job.Namespace}/${job.ParentID}`)),
        'There are no such jobs.'),
    jobs.more,
    h('h2', {}, 'Nodes'),
    table(
        ['Node', 'Status', 'Datacenter', 'Address', 'Drivers', 'Id'],
        hosts.rows.map(hostRow), 'There are no nodes to show.'),
    hosts.more,
  ];
}

/**
 * Returns boxes that explain why tasks of a job cannot be placed.
 * @param {any[]} evaluations
 */
function blockedBoxes(evaluations) {
  const blocked = evaluations.find(({Status}) => Status === 'blocked');
  return Object.entries(blocked?.FailedTGAllocs ?? {}).map(([group, why]) => {
    const reasons = [
      ...Object.entries(why.ConstraintFiltered ?? {})
          .map(([rule, count]) => `${count} excluded by ${rule}`),
      ...Object.entries(why.DimensionExhausted ?? {})
          .map(([what, count]) => `${count} without capacity: ${what}`),
    ];
    const what = `group ${group} cannot be placed; ` +
        (reasons.join(', ') || 'no node is ready in its datacenters');
    return problemBox({severity: 'warning', what, next: ''});
  });
}

/** @param {any} job */
function jobFacts(job) {
  const periodic = job.Periodic;
  return {
    'Status': statusOf(job),
    'Type': typeOf(job),
    'Version': job.Version,
    ...job.ParentID && {'Parent': jobLink(job.ParentID, job.Namespace)},
    ...periodic && {
      'Schedule': plain(`${periodic.Spec || periodic.Specs.join('; ')} (${
          periodic.TimeZone || 'UTC'})`),
      'Next launch': job.NextLaunch ? moment(job.NextLaunch) : 'none',
    },
    ...job.LastSkippedLaunch &&
        {'Skipped for overlap': moment(job.LastSkippedLaunch)},
  };
}

/** @param {any[]} rows */
function newestFirst(rows) {
  return rows.sort((a, b) => b.CreateIndex - a.CreateIndex);
}

/** @param {any} job */
async function parentView(job) {
  const found = await askList('jobs', `${job.ID}/`);
  const children = found.rows.filter(({ParentID}) => ParentID === job.ID);
  return [
    facts(jobFacts(job)),
    h('h2', {}, 'Children'),
    jobTable(newestFirst(children), 'There are none.'),
    found.more,
  ];
}

/**
 * Returns a table with the pending and running allocations first, by name.
 * @param {any[]} allocations
 */
function allocationTable(allocations) {
  const ended = (/** @type {any} */ one) =>
      Number(!['pending', 'running'].includes(one.ClientStatus));
  const rows =
      newestFirst(allocations)
          .sort(
              (a, b) => ended(a) - ended(b) ||
                  (ended(a) ?
                       0 :
                       a.Name.localeCompare(b.Name, 'en', {numeric: true})))
          .map(
              (one) =>
                  [link('allocation', one.ID, one.ID.slice(0, 8)),
                   plain(one.Name), badge(one.ClientStatus), healthOf(one),
                   one.DesiredStatus, plain(one.NodeName), one.JobVersion,
                   moment(one.ModifyTime)]);
  return table(
      [
        'Id', 'Name', 'Status', 'Health', 'Desired', 'Node', 'Version',
        'Changed'
      ],
      rows, 'There are none.');
}

/** @param {string} id */
async function jobView(id) {
  const path = `job/${encodeURIComponent(id)}`;
  const job = await ask(`${path}?stale`);
  const title = h('h1', {}, `Job ${qualified(id, job.Namespace)}`);
  if (kindsOfParent(job).length > 0) return [title, ...await parentView(job)];
  const [summary, allocations, evaluations, deployments] = await Promise.all([
    ask(`${path}/summary?stale`),
    askList(`${path}/allocations`),
    ask(`${path}/evaluations?stale`),
    ask(`${path}/deployments?stale`).then(newestFirst),
  ]);
  return [
    title,
    ...blockedBoxes(evaluations),
    ...deploymentBoxes(job, deployments),
    ...await failingCheckBoxes(job),
    facts({...jobFacts(job), 'Allocations': countsOf(summary)}),
    ...deploymentPart(deployments[0]),
    h('h2', {}, 'Allocations'),
    allocationTable(allocations.rows),
    allocations.more,
  ];
}

/**
 * @param {string} id
 * @param {string} task
 * @param {string} stream
 */
async function logOf(id, task, stream) {
  const query = `task=${encodeURIComponent(task)}&type=${stream}` +
      `&plain=true&origin=end&offset=${LOG_BYTES}`;
  try {
    const text = await (await send(`client/fs/logs/${id}?${query}`)).text();
    return text ? h('pre', {}, plain(text)) : quiet('The log is empty.');
  } catch (error) {
    return quiet(
        `Cannot read the log: ${/** @type {Error} */ (error).message}`);
  }
}

/**
 * @param {string} id
 * @param {string} name
 * @param {any} task
 */
async function taskPart(id, name, task) {
  const [out, errors] =
      await Promise.all([logOf(id, name, 'stdout'), logOf(id, name, 'stderr')]);
  /** @type {any[]} */
  const events = task.Events ?? [];
  const rows = events.reverse().map(
      (event) =>
          [moment(event.Time), event.Type, plain(event.DisplayMessage ?? '')]);
  return h(
      'section', {},
      h('h2', {}, `Task ${plain(name)} `,
        badge(task.Failed ? 'failed' : task.State)),
      table(['Time', 'Event', 'Message'], rows, 'Nothing has happened yet.'),
      h('h3', {}, 'Recent standard output'), out,
      h('h3', {}, 'Recent standard error'), errors);
}

/** @param {string} id */
async function allocationView(id) {
  const one = await ask(`allocation/${encodeURIComponent(id)}?stale`);
  const checks =
      await ask(`client/allocation/${one.ID}/checks?stale`).catch(() => ({}));
  const tasks = Object.entries(one.TaskStates ?? {})
                    .map(([name, task]) => taskPart(one.ID, name, task));
  return [
    h('h1', {}, `Allocation ${plain(one.Name)}`),
    facts({
      'Job': jobLink(one.JobID, one.Namespace),
      'Status': badge(one.ClientStatus),
      'Health': healthOf(one),
      'Desired': one.DesiredStatus,
      'Node': plain(one.NodeName),
      'Id': one.ID.slice(0, 8),
    }),
    quiet(
        one.DesiredDescription &&
        `Reason for the desired status: ${one.DesiredDescription}.`),
    ...checksPart(Object.values(checks)),
    ...await Promise.all(tasks),
  ];
}
