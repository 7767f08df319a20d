// Builds the tracks of a run: one for each client, watch, lease, node that runs
// tasks, allocation, deployment and copy of a volume.

/**
 * An operation from call to response, or a status until the next change. `tone`
 * selects the colour, and `line` is the trace line that starts the step.
 * @typedef {{
 *   from: number, until: number, text: string, tone: string, line: Line,
 * }} Step
 */

/** @typedef {{name: string, group: string, steps: Step[]}} Track */

const INVOLVED = 'Involved in the violation';

/** Maps the kinds of trace lines to groups of tracks, in display order. */
const TRACK_GROUPS = new Map([
  ['invoke', 'Clients'],
  ['return', 'Clients'],
  ['watch', 'Watches'],
  ['lease', 'Leases and locks'],
  ['node', 'Nodes that run tasks'],
  ['volume', 'Volumes'],
  ['deployment', 'Deployments'],
  ['allocation', 'Allocations'],
]);

/** @type {[string, RegExp][]} The first word of a status selects its tone. */
const STATUS_TONES = [
  [
    'waiting', /^(pending|held|paused|draining|ineligible|stopping|requested)\b/
  ],
  ['waiting', /^(incoming|standby|retired|found|deleted|erasing)\b/],
  ['failed', /^(down|failed|lost|unhealthy|broken|missing)\b/],
  ['ended', /^(removed|complete|successful|cancell?ed|ended|closed)\b/],
  ['ended', /^(expired|revoked|released|compacted)\b/],
];

/** @param {Line} line @param {number} end @returns {Step} */
function stepOf(line, end) {
  const step = {from: line.at, until: end, text: line.text, line};
  if (line.kind === 'invoke') return {...step, tone: 'unanswered'};
  // The call of this response was not recorded.
  if (line.kind === 'return') return {...step, until: line.at, tone: 'call'};
  const tone =
      STATUS_TONES.find(([, words]) => words.test(line.text))?.[0] ?? 'active';
  return {...step, until: tone === 'ended' ? line.at : end, tone};
}

/**
 * Converts the lines of one track to steps.
 * @param {Line[]} lines @param {number} end @returns {Step[]}
 */
function readSteps(lines, end) {
  /** @type {Step[]} */
  const steps = [];
  /** @type {Map<string, Step>} The step in progress for each kind of line. */
  const open = new Map();
  for (const line of lines) {
    const call = open.get('invoke');
    if (line.kind === 'return' && call !== undefined) {
      call.until = line.at;
      call.text += ` -> ${line.text}`;
      if (!/^(no response|unknown)/.test(line.text)) call.tone = 'call';
      open.delete('invoke');
      continue;
    }
    const before = open.get(line.kind);
    if (before !== undefined) before.until = Math.min(before.until, line.at);
    const step = stepOf(line, end);
    open.set(line.kind, step);
    steps.push(step);
  }
  return steps;
}

/**
 * Returns the tracks by name. Those involved in the violation come first.
 * @param {RunData} data @param {Line[]} lines @param {number} end
 * @returns {Map<string, Track>}
 */
function readTracks(data, lines, end) {
  const involved = data.violation?.tracks ?? [];
  const names = data.tracks.filter((name) => name !== '')
                    .sort(new Intl.Collator('en', {numeric: true}).compare);
  /** @type {Map<string, Line[]>} */
  const linesOf = new Map([...involved, ...names].map((name) => [name, []]));
  for (const line of lines) linesOf.get(line.track)?.push(line);
  return new Map([...linesOf].map(([name, own]) => {
    const group = involved.includes(name) ?
        INVOLVED :
        TRACK_GROUPS.get(own[0].kind) ?? 'Clients';
    return [name, {name, group, steps: readSteps(own, end)}];
  }));
}

/**
 * Returns the recorded step that starts when `item` does, if there is one.
 * @param {Run} run @param {Evidence} item @returns {Step | undefined}
 */
function stepOfEvidence(run, item) {
  const steps = run.tracks.get(item.track)?.steps ?? [];
  const same = steps.filter(({from}) => from === item.from);
  return same.find(({text}) => item.text.startsWith(text)) ?? same[0];
}

/**
 * Returns the index of the trace line at which `item` starts.
 * @param {Run} run @param {Evidence} item @returns {number}
 */
function lineOfEvidence(run, item) {
  return stepOfEvidence(run, item)?.line.index ??
      placeOf(run.lines, ({at}) => at, item.from + 1) - 1;
}

/** @param {string} text @returns {string} */
function withArrows(text) {
  return text.replaceAll(' -> ', ' \u2192 ');
}
