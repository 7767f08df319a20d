// The view state: which part of the run is shown, and how.

/**
 * Times are in microseconds. `line` is the selected trace line.
 * @typedef {{
 *   from: number, until: number, line: number, hidden: Set<string>,
 *   nodes: Set<number>, text: string,
 * }} View
 */

const SPAN_MIN = 200;

/**
 * Returns the time from which the run was recorded in full.
 * @param {Run} run @returns {number}
 */
function wholeFrom({data}) {
  return data.cutBefore === 1 ? data.sinceMicros : 0;
}

/**
 * Returns the widest time range that the view can show.
 * @param {Run} run @returns {[number, number]}
 */
function wholeSpan(run) {
  const margin = Math.max(run.end * 0.01, SPAN_MIN);
  // Evidence may lie in the future, such as the promised end of a lease.
  return [0, Math.max(run.end, ...timesOf(evidenceOf(run))) + margin];
}

/**
 * @param {Run} run @param {View} view @param {number} from @param {number}
 *     span
 */
function showSpan(run, view, from, span) {
  const [first, end] = wholeSpan(run);
  // Leave room for the labels of the last steps of tracks.
  const last = end + (run.tracks.size > 0 ? Math.min(span, end) * 0.2 : 0);
  const width = Math.min(Math.max(span, SPAN_MIN), last - first);
  view.from = Math.min(Math.max(from, first), last - width);
  view.until = view.from + width;
}

/**
 * Zooms while keeping the time `at` in place.
 * @param {Run} run @param {View} view @param {number} factor @param {number} at
 */
function zoom(run, view, factor, at) {
  const span = view.until - view.from;
  const share = (at - view.from) / span;
  const next = Math.max(span * factor, SPAN_MIN);
  showSpan(run, view, at - share * next, next);
}

/**
 * Scrolls just enough to show the time `at`.
 * @param {Run} run @param {View} view @param {number} at
 */
function reveal(run, view, at) {
  const span = view.until - view.from;
  if (at >= view.from + span * 0.05 && at <= view.until - span * 0.05) return;
  showSpan(run, view, at - span / 2, span);
}

/** @param {View} view @param {Line} line @returns {boolean} */
function wants(view, line) {
  if (view.nodes.size > 0 && !view.nodes.has(line.node) &&
      !view.nodes.has(line.peer)) {
    return false;
  }
  return view.text === '' || matchesText(line, view.text);
}

/** @param {Line} line @param {string} text in lower case */
function matchesText(line, text) {
  return line.text.toLowerCase().includes(text) || line.kind.includes(text) ||
      line.track.toLowerCase().includes(text);
}

/** @param {View} view @param {Message} message @returns {boolean} */
function wantsMessage(view, message) {
  if (view.hidden.has(message.family)) return false;
  if (view.nodes.size > 0 && !view.nodes.has(message.from) &&
      !view.nodes.has(message.to)) {
    return false;
  }
  return view.text === '' || message.text.toLowerCase().includes(view.text);
}

/**
 * Returns the index of the first item at or after `at`. `items` must be sorted
 * by time.
 * @template T @param {T[]} items @param {(item: T) => number} timeOf
 * @param {number} at @returns {number}
 */
function placeOf(items, timeOf, at) {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeOf(items[middle]) < at) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}
