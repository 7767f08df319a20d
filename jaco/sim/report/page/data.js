// The data embedded in the page, and its decoding into trace lines.

/**
 * An operation or a change on a track. An operation without a response has no
 * `until`.
 * @typedef {{
 *   track: string, from: number, until?: number, text: string,
 * }} Evidence
 */

/**
 * explanation.h describes the last four fields.
 * @typedef {{
 *   invariant: string, sentence: string, detail: string,
 *   evidence: Evidence[], tracks: string[], history: Evidence[],
 *   context: Evidence[],
 * }} Violation
 */

/**
 * Each column has one number for each line. `event` and `micros` hold the
 * difference from the previous line. A pattern is a text with \u0001 in place
 * of each number.
 * @typedef {{
 *   name: string, version: string, command: string, nodes: number,
 *   nodeNames: string[], hasDurable: number, hasLog: number,
 *   options: string, events: number, endMicros: number,
 *   violation?: Violation, tracks: string[], track: number[],
 *   kinds: string[], faults: string[],
 *   firstEvent: number, sinceMicros: number,
 *   cutBefore: number, cutAfter: number,
 *   event: number[], micros: number[], kind: number[], node: number[],
 *   peer: number[], amount: number[], frame: number[], text: number[],
 *   numbers: number[], standings: number[], patterns: string[],
 * }} RunData
 */

/**
 * The protocol state of a server. If servers do not report what is on their
 * disks, `durable` equals `last`.
 * @typedef {{
 *   role: string, term: number, last: number, durable: number,
 *   commit: number, applied: number, members: string,
 * }} Standing
 */

/**
 * An event, or something that happened during an event. Times are in
 * microseconds.
 * @typedef {{
 *   index: number, event: number, at: number, kind: string, node: number,
 *   peer: number, amount: number, frame: number, text: string,
 *   standing: Standing | null, track: string,
 * }} Line
 */

/**
 * Returns the fields of a state that the servers report.
 * @param {RunData} data
 * @returns {('term' | 'last' | 'durable' | 'commit' | 'applied')[]}
 */
function standingFields(data) {
  if (data.hasLog === 0) return ['term'];
  return data.hasDurable === 0 ?
      ['term', 'last', 'commit', 'applied'] :
      ['term', 'last', 'durable', 'commit', 'applied'];
}

/** @param {RunData} data @param {Standing} now @returns {string} */
function describeStanding(data, now) {
  const fields = standingFields(data)
                     .filter((name) => data.hasLog === 1 || now[name] !== 0)
                     .map((name) => ` ${name}=${now[name]}`);
  return now.role + fields.join('') +
      (now.members === '' ? '' : ` members=${now.members}`);
}

/**
 * Returns "Node 2", or the name of the node if it has one.
 * @param {RunData} data @param {number} node @returns {string}
 */
function nodeName(data, node) {
  return data.nodeNames[node - 1] ?? `Node ${node}`;
}

/** Rebuilds texts in order by inserting their numbers into their patterns. */
class TextReader {
  /** @param {RunData} data */
  constructor(data) {
    this.patterns = data.patterns.map((pattern) => pattern.split('\u0001'));
    this.numbers = data.numbers;
    this.next = 0;
  }

  /** @param {number} place @returns {string} */
  read(place) {
    const parts = this.patterns[place];
    let text = parts[0];
    for (let i = 1; i < parts.length; ++i) {
      text += this.numbers[this.next++] + parts[i];
    }
    return text;
  }
}

/**
 * @param {TextReader} texts @param {number[]} column @param {number} from
 * @returns {Standing}
 */
function readStanding(texts, column, from) {
  const role = texts.read(column[from]);
  const [term, last, durable, commit, applied] =
      column.slice(from + 1, from + 6);
  const members = texts.read(column[from + 6]);
  return {role, term, last, durable, commit, applied, members};
}

/** @param {RunData} data @returns {Line[]} */
function readLines(data) {
  const texts = new TextReader(data);
  /** @type {Map<number, string>} */
  const sent = new Map();
  let event = 0;
  let at = 0;
  let standings = 0;
  return data.event.map((difference, index) => {
    event += difference;
    at += data.micros[index];
    const kind = data.kinds[data.kind[index]];
    const frame = data.frame[index];
    let text = texts.read(data.text[index]);
    let standing = null;
    if (kind === 'state') {
      standing = readStanding(texts, data.standings, standings);
      standings += 7;
      if (data.hasDurable === 0) standing.durable = standing.last;
      text = describeStanding(data, standing);
    }
    if (frame !== 0) {
      if (text === '') {
        text = sent.get(frame) ?? '';
      } else {
        sent.set(frame, text);
      }
    }
    return {
      index,
      event,
      at,
      kind,
      frame,
      text,
      standing,
      track: data.tracks[data.track[index]],
      node: data.node[index],
      peer: data.peer[index],
      amount: data.amount[index],
    };
  });
}
