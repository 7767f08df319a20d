// Finds and describes the key moments of a run.

/**
 * @typedef {{
 *   at: number, line: number, text: string, nodes: number[], bad: boolean,
 *   track?: string,
 * }} Moment
 */

/** Names of the status codes that servers report when they start or fail. */
const STATUS = new Map([
  [4, 'deadline exceeded'],
  [5, 'not found'],
  [8, 'no space left'],
  [9, 'failed precondition'],
  [10, 'aborted'],
  [11, 'out of range'],
  [13, 'internal error'],
  [14, 'unavailable'],
  [15, 'data loss'],
]);

/** @param {Line} line @returns {string} */
function statusText(line) {
  return STATUS.get(line.amount) ?? `status ${line.amount}`;
}

/**
 * Describes the change to a server in `line`, such as a crash or restart.
 * Returns an empty string for other lines.
 * @param {Line} line @returns {string}
 */
function serverText(line) {
  const node = `Node ${line.node}`;
  switch (line.kind) {
    case 'crash':
      return `${node} ${line.amount === 0 ? 'loses power' : 'is killed'}`;
    case 'start':
      return line.amount > 1 ? `${node} starts again` : '';
    case 'started':
      return line.amount === 0 ? '' :
                                 `${node} cannot start: ${statusText(line)}`;
    case 'failed':
      return `${node} stops itself: ${statusText(line)}`;
    case 'pause':
      return `${node} is paused`;
    case 'resume':
      return `${node} resumes`;
    case 'log':
      return line.node !== 0 && /^fault: .*synced/.test(line.text) ?
          `${node}: ${line.text.slice('fault: '.length)}` :
          '';
    case 'phase':
      return line.text === 'liveness' ? 'The faults are over' : '';
    default:
      return '';
  }
}

/** @param {Run} run @returns {Moment[]} */
function serverMoments(run) {
  /** @type {Moment[]} */
  const moments = [];
  let failed = -1;
  for (const line of run.lines) {
    const text = serverText(line);
    // Skip the crash that removes a failed server in the same event.
    if (text === '' || (line.kind === 'crash' && line.event === failed)) {
      continue;
    }
    if (line.kind === 'failed' || line.kind === 'started') failed = line.event;
    const bad = line.kind === 'started';
    const nodes = line.node === 0 ? [] : [line.node];
    moments.push({at: line.at, line: line.index, text, nodes, bad});
  }
  return moments;
}

/** @param {Run} run @returns {Moment[]} */
function electionMoments(run) {
  return run.elections.map(
      (line) => ({
        at: line.at,
        line: line.index,
        bad: false,
        nodes: [],
        text: `Node ${line.node} leads` +
            (line.standing?.term ? ` term ${line.standing.term}` : ''),
      }));
}

/** @param {number} micros @returns {string} */
function lengthText(micros) {
  return micros >= 1e6 ? `${(micros / 1e6).toFixed(1)} s` :
                         `${Math.max(1, Math.round(micros / 1000))} ms`;
}

/** @param {Run} run @returns {Moment[]} */
function faultMoments(run) {
  // Pauses and crashes are already covered by the servers' own moments.
  const others =
      run.faults.filter(({name}) => name !== 'pause' && name !== 'crash');
  return others.map((fault) => {
    const length = fault.until - fault.from;
    const name = fault.label[0].toUpperCase() + fault.label.slice(1);
    return {
      at: fault.from,
      line: fault.line,
      bad: false,
      nodes: fault.cuts.length > 0 ? [] : [fault.node],
      text: `${name}${length > 0 ? `, for ${lengthText(length)}` : ''}`,
    };
  });
}

/** @param {number} first @param {number} last @returns {string} */
function entriesText(first, last) {
  return first === last ? `entry ${first}, which was` :
                          `entries ${first}\u2013${last}, which were`;
}

/**
 * Returns the moments when a server restarted with fewer entries than it had
 * persisted.
 * @param {Run} run @returns {Moment[]}
 */
function lossMoments(run) {
  /** @type {Moment[]} */
  const moments = [];
  for (const own of run.standings) {
    for (let i = 1; i < own.length; ++i) {
      const before = own[i - 1].standing;
      const now = own[i].standing;
      if (now === null || before === null) continue;
      if (now.last >= before.durable) continue;
      const restarted = run.periods[own[i].node].some(
          ({role, until}) => role === 'waiting' && until === own[i].at);
      if (!restarted) continue;
      moments.push({
        at: own[i].at,
        line: own[i].index,
        nodes: [own[i].node],
        bad: run.data.violation !== undefined,
        text: `Node ${own[i].node} comes back without ` +
            entriesText(now.last + 1, before.durable) + ' on its disk',
      });
    }
  }
  return moments;
}

/**
 * Returns the moments when a server restarted in a lower term than it had
 * reached.
 * @param {Run} run @returns {Moment[]}
 */
function termMoments(run) {
  return run.standings.flatMap((own) => {
    const known = own.filter(({standing}) => standing?.role !== 'running');
    return known.flatMap((line, i) => {
      const before = known[i - 1]?.standing?.term ?? 0;
      const term = line.standing?.term ?? before;
      if (term >= before || line.standing?.role === 'no member') return [];
      return [{
        at: line.at,
        line: line.index,
        nodes: [line.node],
        bad: run.data.violation !== undefined,
        text: `Node ${line.node} is back in term ${term}, ` +
            `after it had reached term ${before}`,
      }];
    });
  });
}

/**
 * Returns the responses to clients as moments, if the run has only a few.
 * @param {Run} run @returns {Moment[]}
 */
function clientMoments(run) {
  const lines =
      run.lines.filter(({kind}) => kind === 'call' || kind === 'reply');
  if (lines.length > STORY_MAX) return [];
  return lines.map(
      (line) => ({
        at: line.at,
        line: line.index,
        bad: false,
        nodes: [],
        text: `Node ${line.node} ${
            line.kind === 'call' ? 'is asked' : 'answers'}: ${line.text}`,
      }));
}

/**
 * Returns the moments when a copy of a volume was deleted or lost.
 * @param {Run} run @returns {Moment[]}
 */
function volumeMoments(run) {
  const isLoss = /^(deleted|erasing|missing) on /;
  return run.lines
      .filter(({kind, text}) => kind === 'volume' && isLoss.test(text))
      .map(
          ({at, index, track, text}) =>
              ({at, line: index, track, text, nodes: [], bad: false}));
}

/**
 * Returns all key moments of the run, sorted by time.
 * @param {Run} run @returns {Moment[]}
 */
function readMoments(run) {
  return [
    ...serverMoments(run),
    ...electionMoments(run),
    ...faultMoments(run),
    ...lossMoments(run),
    ...termMoments(run),
    ...volumeMoments(run),
    ...clientMoments(run),
  ].sort((a, b) => a.at - b.at || a.line - b.line);
}

/** @param {Run} run @returns {number[]} the nodes that the violation names */
function accusedNodes(run) {
  const detail = run.data.violation?.detail ?? '';
  if (run.data.violation?.invariant === 'crash') {
    // Blame the node whose event was running when the program crashed.
    const node = run.lines[run.lines.length - 1]?.node ?? 0;
    return node === 0 ? [] : [node];
  }
  return [...detail.matchAll(/\bnodes? (\d+)(?: and (\d+))?/g)]
      .flatMap((found) => [+found[1], +found[2]])
      .filter((node) => node >= 1 && node <= run.data.nodes);
}

const MOMENTS_MAX = 500;
const STORY_MAX = 7;
const STORY_OF_SERVERS_MAX = 4;

/**
 * Returns the history of the tracks that the violation involves, with the last
 * faults and elections before the end of the evidence.
 * @param {Run} run @param {Moment[]} moments @param {Violation} violation
 * @returns {Moment[]}
 */
function involvedStory(run, moments, {evidence, history}) {
  const end = evidence.length === 0 ?
      run.end :
      Math.max(...timesOf(evidence), ...history.map(({from}) => from));
  const servers = moments.filter(
      ({at, line}) => at <= end &&
          !['call', 'reply', 'phase'].includes(run.lines[line].kind));
  const steps = history.map((item) => {
    const {track, from: at, text} = item;
    const line = lineOfEvidence(run, item);
    return {at, line, track, text, nodes: [], bad: false};
  });
  return [...servers.slice(-STORY_OF_SERVERS_MAX), ...steps];
}

/**
 * Returns the steps of one track up to the end of the view.
 * @param {Track} track @param {View} view @returns {Moment[]}
 */
function trackStory(track, view) {
  const steps = track.steps.filter(({from}) => from <= view.until);
  return steps.map(
      ({from: at, line, text}) =>
          ({at, line: line.index, text, nodes: [], bad: false}));
}

/**
 * Returns the last relevant moments before the violation: first those of the
 * nodes that it names, then faults and elections.
 * @param {Run} run @param {Moment[]} moments @returns {Moment[]}
 */
function serverStory(run, moments) {
  const accused = accusedNodes(run);
  const own =
      moments.filter(({nodes}) => nodes.some((node) => accused.includes(node)));
  const servers = own.filter(({text}) => text.startsWith('Node '))
                      .slice(-STORY_OF_SERVERS_MAX);
  const others = moments.filter((moment) => {
    const concerns = accused.length === 0 || moment.nodes.length === 0;
    return !servers.includes(moment) && (concerns || own.includes(moment));
  });
  const room = STORY_MAX - servers.length;
  // Both elections of a term with two leaders belong to the story, however
  // early the first one was.
  const term = /lead in term (\d+)/.exec(run.data.violation?.detail ?? '')?.[1];
  const elections =
      moments.filter(({text}) => text.endsWith(` leads term ${term}`));
  return [...new Set([...elections, ...servers, ...others.slice(-room)])];
}

/**
 * Returns the moments that the page lists when it opens.
 * @param {Run} run @param {Moment[]} moments @returns {Moment[]}
 */
function storyOf(run, moments) {
  const {violation} = run.data;
  if (violation === undefined) {
    // Omit faults if the list would be too long. The chart still shows them.
    return moments.length <= MOMENTS_MAX ?
        moments :
        moments.filter(({text}) => text.startsWith('Node '));
  }
  const story = violation.tracks.length > 0 ?
      involvedStory(run, moments, violation) :
      serverStory(run, moments);
  story.sort((a, b) => a.at - b.at || a.line - b.line);
  const last = run.lines[run.lines.length - 1];
  const end = {
    at: run.data.endMicros,
    line: last?.index ?? 0,
    nodes: accusedNodes(run),
    bad: true,
    text: `Violated: ${violation.invariant}`,
  };
  /** @param {Moment} moment */
  const withName = (moment) => ({
    ...moment,
    text: moment.text.replace(
        /^Node (\d)/, (_, node) => nodeName(run.data, Number(node))),
  });
  return [...story.map(withName), end];
}
