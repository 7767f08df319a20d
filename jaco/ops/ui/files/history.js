// The timeline of elections and membership changes, and the server's log.
'use strict';

/** @type {Record<string, string>} */
const MEMBER_EVENTS = {
  node_join: 'Joined',
  node_leave: 'Asked to leave',
  node_remove: 'Removed',
  leadership_transfer: 'Leadership transfer',
  restore_completed: 'Restored',
  snapshot_restored: 'Restored',
};

// The audit events read so far. The next read starts after the index `after`.
const audit = {
  after: 0,
  events: /** @type {any[]} */ ([])
};

/**
 * Stores the events of `page`, except those that a concurrent read has stored.
 * @param {{events: any[], next: number}} page
 */
function keepAudit(page) {
  audit.events.push(...page.events.filter(({index}) => index > audit.after));
  audit.after = Math.max(audit.after, page.next);
}

/** Reads new events. Returns '' or the reason why some may be missing. */
async function readAudit() {
  const types = Object.keys(MEMBER_EVENTS).join(',');
  try {
    for (let more = true; more;) {
      const page = await ask(
          `audit?stale&limit=1000&type=${types}&after=${audit.after}`);
      keepAudit(page);
      more = page.more;
    }
    return '';
  } catch (error) {
    if (!(error instanceof Refusal) || error.badToken) throw error;
    return ` Membership changes may be missing: ${error.message}`;
  }
}

/**
 * @param {string} unused
 * @param {any} overview
 */
async function timelineView(unused, overview) {
  const missing = await readAudit();
  /** @type {any[]} */
  const elections = overview?.elections ?? [];
  const all = [
    ...elections.map(
        ({time, leader, term, leaderless_ms: ms}) =>
            [time, 'Election',
             `${leader} elected in term ${term}` +
                 (ms > 0 ? `, after ${duration(ms)} without a leader` : '')]),
    ...audit.events.map(
        ({ts, type, identity, payload}) =>
            [ts,
             'cluster_id' in payload && type === 'node_join' ?
                 'Bootstrapped' :
                 MEMBER_EVENTS[type],
             `${Object.values(payload).join(', ')}, by ${identity}`]),
  ].sort(([a], [b]) => Date.parse(b) - Date.parse(a));
  const rows = all.slice(0, ROWS).map(
      ([time, kind, text]) => [moment(time), kind, plain(text)]);
  return [
    h('h1', {}, 'Timeline'),
    table(['Time', 'Event', 'Details'], rows, 'Nothing has happened yet.'),
    quiet(
        'Only elections that this server has seen since it started are shown.' +
        missing),
  ];
}

async function logView() {
  /** @type {{line: string}[]} */
  const lines = (await ask(`agent/monitor?limit=${ROWS}`)).lines;
  return [
    h('h1', {}, 'Log of this server'),
    quiet('The newest line comes first.'),
    h('pre', {}, lines.reverse().map(({line}) => plain(line)).join('\n')),
  ];
}
