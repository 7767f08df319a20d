// The cluster view: problems and members.
'use strict';

/** @typedef {{severity: string, what: string, next: string}} Problem */

/** @type {Record<string, string>} */
const SEVERITIES = {
  broken: 'Broken',
  warning: 'Warning',
  note: 'Note',
  well: 'Healthy',
};

/** @param {Problem} problem */
function problemBox({severity, what, next}) {
  return h(
      'div', {class: `problem ${severity}`}, h('b', {}, SEVERITIES[severity]),
      ' ', ...withCode(plain(what)),
      next ? h('p', {}, 'Next: ', ...withCode(next)) : null);
}

/**
 * Returns the problems to show. Notes and the "Healthy" message are included
 * only if `all` is set, which it is in the cluster view.
 * @param {any} overview
 * @param {boolean} all
 * @return {Problem[]}
 */
function problemsOf(overview, all) {
  /** @type {Problem[]} */
  const problems = overview.problems;
  const serious = problems.filter(({severity}) => severity !== 'note');
  if (!all) return serious;
  if (serious.length > 0) return problems;
  const what = `${overview.leader} is the leader, and all members respond`;
  return [{severity: 'well', what, next: ''}, ...problems];
}

/** @param {any} vitals */
function diskOf(vitals) {
  if (!vitals?.disk_bytes) return '–';
  const used = 1 - vitals.disk_free_bytes / vitals.disk_bytes;
  const meter = h('meter', {
    'value': used.toFixed(2),
    'low': '0.8',
    'high': '0.9',
    'optimum': '0',
    'aria-label': 'Disk usage'
  });
  return h('span', {}, meter, `${size(vitals.disk_free_bytes)} free`);
}

/** @param {any} member */
function memberRow(member) {
  const role = member.leader ? h('b', {}, 'leader') :
      member.voter           ? 'voter' :
                               'nonvoter';
  const status =
      member.status === 'READY' ? '' : ` ${member.status.toLowerCase()}`;
  // Hide the lag of a member that is down: a new leader would report that
  // member as behind by the whole log.
  const lag = member.health === 'down' ? null : member.lag;
  return [
    member.name, h('span', {}, badge(member.health), status), role, lag ?? '–',
    diskOf(member.vitals), member.address, member.version
  ];
}

/**
 * @param {string} unused
 * @param {any} overview
 */
async function clusterView(unused, overview) {
  if (!overview) {
    return [quiet(
        'The cluster status is unavailable, or this token may ' +
        'not read it.')];
  }
  /** @type {any[]} */
  const members = overview.members;
  const voters = members.filter((member) => member.voter).length;
  return [
    h('h1', {}, 'Cluster'),
    facts({
      'Leader': overview.leader || 'none',
      'Voters': `${voters} of ${members.length}`,
      'Failure tolerance': overview.failure_tolerance ?? '–',
      'Term / index': `${overview.raft_term} / ${overview.raft_index}`,
      'Keys': size(overview.keys_bytes),
      'Jobs / nodes': `${overview.jobs} / ${overview.hosts}`,
    }),
    h('h2', {}, 'Members'),
    table(
        ['Name', 'Health', 'Role', 'Lag', 'Disk', 'Address', 'Version'],
        members.map(memberRow), 'There are no members yet.'),
  ];
}
