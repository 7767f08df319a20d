// Builds the model of a run from its trace lines: messages, node roles, faults,
// client calls and disk jobs.

/**
 * A frame, from when it is sent until it arrives or is lost.
 * @typedef {{
 *   from: number, to: number, sent: number, arrived: number, lost: boolean,
 *   family: string, text: string, line: number, end: number,
 * }} Message
 */

/**
 * A period in which a node has one role and term. `role` can also be "down",
 * "starting" or "waiting".
 * @typedef {{
 *   node: number, from: number, until: number, role: string, term: number,
 *   why: string,
 * }} Period
 */

/**
 * @typedef {{
 *   name: string, node: number, peer: number, from: number, until: number,
 *   due: number, line: number, cuts: [number, number][], label: string,
 * }} FaultSpan
 */

/**
 * @typedef {{
 *   client: number, node: number, from: number, until: number, what: string,
 *   answer: string, line: number,
 * }} Call
 */

/**
 * A disk job, with the times at which it was requested, took effect and
 * completed.
 * @typedef {{
 *   node: number, lane: number, asked: number, effect: number, done: number,
 * }} Job
 */

/**
 * @typedef {{
 *   data: RunData, lines: Line[], messages: Message[], periods: Period[][],
 *   pauses: Period[], faults: FaultSpan[], calls: Call[], jobs: Job[],
 *   standings: Line[][], elections: Line[], members: MemberSpan[][],
 *   tracks: Map<string, Track>, end: number,
 * }} Run
 */

const FAMILIES = /** @type {const} */ ([
  ['append', 'Appends'],
  ['vote', 'Votes'],
  ['snapshot', 'Snapshots'],
  ['request', 'Requests'],
  ['heartbeat', 'Heartbeats'],
]);

/** Distinguishes heartbeats from messages that carry or acknowledge entries. */
class Families {
  constructor() {
    /** @type {Map<number, string>} */
    this.matches = new Map();
  }

  /** @param {Line} line @returns {string} */
  of(line) {
    const word = /^\w*/.exec(line.text)?.[0] ?? '';
    if (word === 'Append') {
      return line.text.includes('entries=') ? 'append' : 'heartbeat';
    }
    if (word === 'Appended') return this.ofAnswer(line);
    if (word === 'AppendRefused' || word === 'Relay') return 'append';
    if (/Vote|TimeoutNow/.test(word)) return 'vote';
    return word.startsWith('Snapshot') ? 'snapshot' : 'request';
  }

  /** @param {Line} line */
  ofAnswer(line) {
    const match = /match=(\d+)/.exec(line.text)?.[1] ?? '';
    const link = line.node * 16 + line.peer;
    if (this.matches.get(link) === match) return 'heartbeat';
    this.matches.set(link, match);
    return 'append';
  }
}

/** @param {Line[]} lines @param {number} end @returns {Message[]} */
function readMessages(lines, end) {
  const families = new Families();
  /** @type {Map<number, Message>} */
  const open = new Map();
  /** @type {Message[]} */
  const messages = [];
  for (const line of lines) {
    if (line.frame === 0) continue;
    if (line.kind === 'send') {
      const message = {
        from: line.node,
        to: line.peer,
        sent: line.at,
        arrived: end,
        lost: false,
        family: families.of(line),
        text: line.text,
        line: line.index,
        end: -1,
      };
      open.set(line.frame, message);
      messages.push(message);
    } else if (line.kind === 'frame' || line.kind === 'drop') {
      const sent = open.get(line.frame);
      if (sent !== undefined) endMessage(messages, sent, line);
    }
  }
  return messages.sort((a, b) => a.sent - b.sent);
}

/** @param {Message[]} messages @param {Message} sent @param {Line} line */
function endMessage(messages, sent, line) {
  const lost = line.kind === 'drop';
  const first = sent.end < 0 || (lost && sent.arrived === line.at);
  // A frame may arrive more than once.
  const message = first ? sent : {...sent};
  if (!first) messages.push(message);
  message.arrived = line.at;
  message.end = line.index;
  message.lost = lost;
}

/**
 * Returns the node's role after `line` and, if the node is down, the reason.
 * Returns null if the line says nothing about the role.
 * @param {Line} line @returns {[string, string] | null}
 */
function roleAfter(line) {
  if (line.standing !== null) return [line.standing.role, ''];
  if (line.kind === 'crash') {
    return ['down', line.amount === 0 ? 'power loss' : 'killed'];
  }
  if (line.kind === 'failed') return ['down', 'stopped itself'];
  if (line.kind === 'start') return ['waiting', ''];
  if (line.kind === 'started' && line.amount !== 0) {
    return ['down', 'cannot start'];
  }
  return null;
}

/** @param {Line[]} lines @param {number} nodes @param {number} end */
function readPeriods(lines, nodes, end) {
  /** @type {Period[][]} */
  const periods = Array.from({length: nodes + 1}, () => []);
  for (const line of lines) {
    const after = roleAfter(line);
    const own = periods[line.node];
    if (after === null || own === undefined) continue;
    const [role, why] = after;
    const term = line.standing?.term ?? 0;
    const last = own[own.length - 1];
    // The simulator crashes a server that has failed. The server is already
    // shown as down, so that crash starts no new period.
    if (last?.role === role && (last.term === term || role === 'down')) {
      continue;
    }
    if (last !== undefined) last.until = line.at;
    own.push({node: line.node, from: line.at, until: end, role, term, why});
  }
  return periods;
}

/** @param {Line[]} lines @param {number} end @returns {Period[]} */
function readPauses(lines, end) {
  /** @type {Map<number, Period>} */
  const open = new Map();
  /** @type {Period[]} */
  const pauses = [];
  for (const {kind, node, at} of lines) {
    const pause = open.get(node);
    if (pause !== undefined && ['resume', 'crash', 'start'].includes(kind)) {
      pause.until = at;
      open.delete(node);
    }
    if (kind !== 'pause' || open.has(node)) continue;
    const next = {node, from: at, until: end, role: 'paused', term: 0, why: ''};
    open.set(node, next);
    pauses.push(next);
  }
  return pauses;
}

/**
 * Ends the open calls of a crashed server, which will never respond.
 * @param {Map<string, Call[]>} open @param {Line} crash
 */
function endCalls(open, crash) {
  for (const [key, waiting] of open) {
    if (!key.startsWith(`${crash.node} `)) continue;
    for (const call of waiting) call.until = crash.at;
    open.delete(key);
  }
}

/** @param {Line[]} lines @param {number} end @returns {Call[]} */
function readCalls(lines, end) {
  /** @type {Map<string, Call[]>} */
  const open = new Map();
  /** @type {Call[]} */
  const calls = [];
  for (const line of lines) {
    if (line.kind === 'crash') endCalls(open, line);
    if (line.kind !== 'call' && line.kind !== 'reply') continue;
    const key = `${line.node} ${line.amount}`;
    const waiting = open.get(key) ?? [];
    open.set(key, waiting);
    if (line.kind === 'reply') {
      const call = waiting.shift();
      if (call !== undefined) [call.until, call.answer] = [line.at, line.text];
      continue;
    }
    const call = {
      client: line.amount,
      node: line.node,
      from: line.at,
      until: end,
      what: line.text.replace(/^\/[\w.]*\//, ''),
      answer: '',
      line: line.index,
    };
    waiting.push(call);
    calls.push(call);
  }
  return calls;
}

/**
 * Returns the calls that no client's track shows.
 * @param {Line[]} lines @param {number} end @returns {Call[]}
 */
function untrackedCalls(lines, end) {
  const tracked = new Set(
      lines.filter(({kind}) => kind === 'invoke').map(({event}) => event));
  return readCalls(lines, end)
      .filter(({line}) => !tracked.has(lines[line].event));
}

const DISK_LANES = 16;

/**
 * Returns the disk jobs. A server's pending jobs end when it goes down.
 * @param {Line[]} lines @returns {Job[]}
 */
function readJobs(lines) {
  /** @type {Map<number, Job[]>} */
  const lanes = new Map();
  /** @type {Job[]} */
  const jobs = [];
  for (const {kind, node, amount: lane, at} of lines) {
    if (kind === 'crash') {
      for (let i = 0; i < DISK_LANES; ++i) {
        for (const job of lanes.get(node * DISK_LANES + i) ?? []) job.done = at;
        lanes.delete(node * DISK_LANES + i);
      }
    }
    const waiting = lanes.get(node * DISK_LANES + lane) ?? [];
    if (kind === 'disk-ask') {
      const job = {node, lane, asked: at, effect: Infinity, done: Infinity};
      waiting.push(job);
      jobs.push(job);
      lanes.set(node * DISK_LANES + lane, waiting);
    } else if (kind === 'disk-job') {
      const job = waiting.find((each) => each.effect === Infinity);
      if (job !== undefined) job.effect = at;
    } else if (kind === 'disk-done') {
      const job = waiting.shift();
      if (job !== undefined) job.done = at;
    }
  }
  return jobs;
}

/** @param {RunData} data @returns {Run} */
function readRun(data) {
  const lines = readLines(data);
  const end = data.cutAfter === 1 && lines.length > 0 ?
      lines[lines.length - 1].at :
      data.endMicros;
  /** @type {Line[][]} */
  const standings = Array.from({length: data.nodes + 1}, () => []);
  /** @type {Line[]} */
  const elections = [];
  for (const line of lines) {
    if (line.standing === null) continue;
    const own = standings[line.node];
    const before = own[own.length - 1]?.standing;
    own.push(line);
    const leads = line.standing.role === 'leader';
    if (leads &&
        (before?.role !== 'leader' || before.term !== line.standing.term)) {
      elections.push(line);
    }
  }
  return {
    data,
    lines,
    standings,
    elections,
    end,
    messages: readMessages(lines, end),
    periods: readPeriods(lines, data.nodes, end),
    members: readMembers(lines, data.nodes, end),
    pauses: readPauses(lines, end),
    faults: readFaults(data, lines, end),
    // Other calls would distract from the tracks that explain a violation.
    calls: data.violation?.tracks.length ? [] : untrackedCalls(lines, end),
    tracks: readTracks(data, lines, end),
    jobs: readJobs(lines),
  };
}
