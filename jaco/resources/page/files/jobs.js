// Jobs, hosts, allocations and their logs.
'use strict';

const LOG_BYTES = 16384;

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
  return [
    plain(host.Name), badge(state), host.Datacenter, host.Address,
    host.ID.slice(0, 8)
  ];
}

/** @param {string} prefix */
async function jobsView(prefix) {
  const [jobs, hosts] = await Promise.all([
    askList('jobs', prefix),
    askList('nodes').catch((error) => ({rows: [], more: quiet(error.message)})),
  ]);
  const rows = jobs.rows.map(
      (job) =>
          [link('job', job.ID, plain(job.ID)),
           badge(job.Status, job.Stop ? 'stopped' : job.Status), job.Type,
           countsOf(job.JobSummary), moment(job.SubmitTime)]);
  return [
    h('h1', {}, 'Jobs'),
    finder('jobs', prefix),
    table(
        ['Job', 'Status', 'Type', 'Allocations', 'Submitted'], rows,
        'There are no such jobs.'),
    jobs.more,
    h('h2', {}, 'Hosts'),
    table(
        ['Host', 'Status', 'Datacenter', 'Address', 'Id'],
        hosts.rows.map(hostRow), 'No host is shown.'),
    hosts.more,
  ];
}

/**
 * The reasons why tasks of a job have no host.
 * @param {any[]} evaluations
 */
function blockedBoxes(evaluations) {
  const blocked = evaluations.find(({Status}) => Status === 'blocked');
  return Object.entries(blocked?.FailedTGAllocs ?? {}).map(([group, why]) => {
    const reasons = [
      ...Object.entries(why.ConstraintFiltered ?? {})
          .map(([rule, count]) => `${count} excluded by ${rule}`),
      ...Object.entries(why.DimensionExhausted ?? {})
          .map(([what, count]) => `${count} without room: ${what}`),
    ];
    const what = `group ${group} lacks a host; ` +
        (reasons.join(', ') || 'none is ready in its datacenters');
    return problemBox({severity: 'warning', what, next: ''});
  });
}

/** @param {string} id */
async function jobView(id) {
  const path = `job/${encodeURIComponent(id)}`;
  const [job, summary, allocations, evaluations] = await Promise.all([
    ask(`${path}?stale`),
    ask(`${path}/summary?stale`),
    askList(`${path}/allocations`),
    ask(`${path}/evaluations?stale`),
  ]);
  const rows = allocations.rows.map(
      (one) =>
          [link('allocation', one.ID, one.ID.slice(0, 8)), plain(one.Name),
           badge(one.ClientStatus), one.DesiredStatus, plain(one.NodeName),
           one.JobVersion, moment(one.ModifyTime)]);
  return [
    h('h1', {}, `Job ${plain(id)}`),
    ...blockedBoxes(evaluations),
    facts({
      'Status': job.Stop ? 'stopped' : job.Status,
      'Type': job.Type,
      'Version': job.Version,
      'Allocations': countsOf(summary),
    }),
    h('h2', {}, 'Allocations'),
    table(
        ['Id', 'Name', 'Status', 'Wanted', 'Host', 'Version', 'Changed'], rows,
        'There are none.'),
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
    return text ? h('pre', {}, plain(text)) : quiet('It is empty.');
  } catch (error) {
    return quiet(`It cannot be read: ${/** @type {Error} */ (error).message}`);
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
      h('h2', {}, 'The end of its output'), out,
      h('h2', {}, 'The end of its errors'), errors);
}

/** @param {string} id */
async function allocationView(id) {
  const one = await ask(`allocation/${encodeURIComponent(id)}?stale`);
  const tasks = Object.entries(one.TaskStates ?? {})
                    .map(([name, task]) => taskPart(one.ID, name, task));
  return [
    h('h1', {}, `Allocation ${plain(one.Name)}`),
    facts({
      'Job': link('job', one.JobID, plain(one.JobID)),
      'Status': badge(one.ClientStatus),
      'Wanted': one.DesiredStatus,
      'Host': plain(one.NodeName),
      'Id': one.ID.slice(0, 8),
    }),
    ...await Promise.all(tasks),
  ];
}
