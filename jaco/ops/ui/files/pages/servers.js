// The servers, the timeline of elections and members, and this server's log.

import {get, optional, read} from '../core/api.js';
import {h} from '../core/dom.js';
import {duration, moment, plain, size} from '../core/format.js';
import {listCard} from '../core/list.js';
import {live, refresh} from '../core/live.js';
import {currentQuery, setQuery} from '../core/location.js';
import {badge, card, facts, gauge, heading, picker, quiet, table, toolbar} from '../core/widgets.js';

import {problemList} from './health.js';

const LOG_LINES = 500;
/** @type {Record<string, string>} */
const MEMBER_EVENTS = {
  node_join: 'Joined',
  node_leave: 'Asked to leave',
  node_remove: 'Removed',
  leadership_transfer: 'Leadership transfer',
  restore_completed: 'Restored',
  snapshot_restored: 'Restored',
};

/** @param {any} member */
function memberRow(member) {
  const {disk_bytes: disk, disk_free_bytes: free} = member.vitals ?? {};
  // Hide the lag of a member that is down: a new leader would report that
  // member as behind by the whole log.
  const lag = member.health === 'down' ? null : member.lag;
  return [
    h('b', {}, plain(member.name)),
    [
      badge(member.health),
      member.status !== 'READY' && badge(member.status.toLowerCase())
    ],
    member.leader    ? badge('leader') :
        member.voter ? 'voter' :
                       'nonvoter',
    lag ?? '–',
    disk ? gauge(disk - free, disk, `${size(free)} free`) : '–',
    member.address,
    member.version,
  ];
}

/** @param {any} cluster */
export function membersCard(cluster) {
  return card(
      'Servers',
      table(
          ['Name', 'Health', 'Role', 'Lag', 'Disk', 'Address', 'Version'],
          cluster.members.map(memberRow)));
}

/** @param {any} cluster */
function serversView(cluster) {
  /** @type {{members: any[], problems: any[]}} */
  const {members, problems} = cluster;
  return [
    problemList(problems.filter(({job}) => !job)),
    card('', facts({
           'Leader': cluster.leader || 'none',
           'Voters': `${members.filter(({voter}) => voter).length} of ${
               members.length}`,
           'Failure tolerance': cluster.failure_tolerance ?? '–',
           'Term': cluster.raft_term,
           'Log index': cluster.raft_index,
           'This server': cluster.node_name,
         })),
    membersCard(cluster),
  ];
}

/** @type {import('../router.js').Page} */
export function serversPage(root, place, signal) {
  root.append(heading('Servers'));
  return live(root, signal, () => read('cluster/overview'), serversView);
}

/** @param {any} election */
function electionRow({time, leader, term, leaderless_ms: ms}) {
  const gap = ms > 0 ? `, after ${duration(ms)} without a leader` : '';
  return [time, 'Election', `${leader} elected in term ${term}${gap}`];
}

/** @param {any} event */
function auditRow({ts, type, identity, payload}) {
  const first = type === 'node_join' && 'cluster_id' in payload;
  return [
    ts, first ? 'Bootstrapped' : MEMBER_EVENTS[type],
    `${Object.values(payload).join(', ')}, by ${identity}`
  ];
}

/** @type {import('../router.js').Page} */
export function timelinePage(root, place, signal) {
  root.append(
      heading('Timeline'),
      quiet(
          'Membership changes, and the elections since this server started.'));
  const query = {
    type: Object.keys(MEMBER_EVENTS).join(),
    limit: 1000,
    after: 0
  };
  /** @type {string[][]} */
  const changes = [];
  const readChanges = async () => {
    for (let more = true; more;) {
      const page = await read('audit', query);
      changes.push(...page.events.map(auditRow));
      Object.assign(query, {after: page.next});
      more = page.more;
    }
    return true;
  };
  const load = async () =>
      [await read('cluster/overview'), await optional(readChanges())];
  return live(root, signal, load, ([cluster, complete], redraw) => {
    const items = [...cluster.elections.map(electionRow), ...changes];
    items.sort(([a], [b]) => Date.parse(b) - Date.parse(a));
    return [
      !complete && quiet('This token may not read membership changes.'),
      listCard(
          {
            noun: 'events',
            items,
            text: (row) => row.join(' '),
            filters: {event: (row) => row[1]},
            columns: ['Time', 'Event', 'Details'],
            row: ([time, ...rest]) => [moment(time), ...rest],
          },
          redraw)
    ];
  });
}

/** @type {import('../router.js').Page} */
export function serverLogPage(root, place, signal) {
  const chosen = () => currentQuery().level ?? 'info';
  const levels =
      ['debug', 'info', 'warn', 'error'].map((name) => [name, `Level ${name}`]);
  const choose = (/** @type {string} */ level) => {
    setQuery({level});
    refresh();
  };
  root.append(
      heading('Log of this server'),
      toolbar(
          picker('Level', levels, chosen(), choose),
          quiet('The newest line comes first.')));
  /** @type {() => Promise<{lines: {line: string}[]}>} */
  const load = () =>
      get('agent/monitor', {limit: LOG_LINES, log_level: chosen()});
  return live(
      root, signal, load,
      ({lines}) =>
          h('pre', {class: 'console'},
            lines.length === 0 && 'There are no lines at this level.',
            lines.map(({line}) => h('div', {'data-key': line}, plain(line)))
                .reverse()));
}
