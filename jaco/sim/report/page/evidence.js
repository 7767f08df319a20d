// Shows the evidence of a violation, with one row for each operation or change.
// The time axis is compressed: it shows order and overlap, but not duration.

/** With more distinct times, the gaps between them have no room for labels. */
const LABELLED_TIMES_MAX = 7;

const REQUEST_LENGTH_MAX = 100;

/**
 * Shortens a long request, which would bury the response.
 * @param {string} text @returns {string}
 */
function withShortRequest(text) {
  const end = text.indexOf(' -> ');
  if (end <= REQUEST_LENGTH_MAX) return text;
  return `${text.slice(0, REQUEST_LENGTH_MAX)}\u2026${text.slice(end)}`;
}

/** @param {Run} run @returns {Evidence[]} */
function evidenceOf(run) {
  return run.data.violation?.evidence ?? [];
}

/**
 * Returns the distinct times at which items start or end, in ascending order.
 * @param {Evidence[]} items @returns {number[]}
 */
function timesOf(items) {
  const times = items.flatMap(({from, until}) => [from, until ?? from]);
  return [...new Set(times)].sort((a, b) => a - b);
}

/** @param {number} micros @returns {string} */
function gapText(micros) {
  return micros < 1000 ? `${micros} \u00b5s` : lengthText(micros);
}

/**
 * Positions `part` on the compressed axis. Without `until`, it extends to the
 * end of the axis.
 * @param {HTMLElement} part @param {number[]} times @param {number} from
 * @param {number} [until] @returns {HTMLElement}
 */
function placeOnAxis(part, times, from, until) {
  const percent = (/** @type {number} */ at) =>
      100 * (times.indexOf(at) + 0.5) / times.length;
  const end = until === undefined ? 100 : percent(until);
  part.style.left = `${percent(from)}%`;
  part.style.width = `${end - percent(from)}%`;
  return part;
}

/** @param {number[]} times @returns {HTMLElement} */
function evidenceHeading(times) {
  const axis = make('span', '', 'gaps');
  if (times.length <= LABELLED_TIMES_MAX) {
    axis.append(...times.slice(1).map(
        (at, i) => placeOnAxis(
            make('span', gapText(at - times[i])), times, times[i], at)));
  }
  const row = make('div', '');
  row.append(make('span', ''), make('span', ''), axis);
  return row;
}

/**
 * @param {Run} run @param {number[]} times @param {Evidence} item
 * @param {number} number @returns {HTMLElement}
 */
function evidenceRow(run, times, item, number) {
  const {track, from, until} = item;
  const name = make('span', track, 'name');
  name.prepend(make('b', `${number}`, 'number'));
  const bar = make('i', '', until === undefined ? 'unanswered' : '');
  bar.classList.toggle('instant', until === from);
  const axis = make('span', '', 'axis');
  axis.append(placeOnAxis(bar, times, from, until));
  const text = make('span', withArrows(withShortRequest(item.text)));
  text.title = withArrows(item.text);
  const server = stepOfEvidence(run, item)?.line.node ?? 0;
  if (until === undefined) text.append(make('small', ' \u00b7 no response'));
  if (server !== 0) text.append(make('small', ` \u00b7 node\u00a0${server}`));
  const row = make('button', '');
  row.append(name, make('time', `${(from / 1e6).toFixed(3)} s`), axis, text);
  return row;
}

/**
 * Returns a row for an event of a server. Its mark lies between the times of
 * the evidence.
 * @param {number[]} times @param {Evidence} item @returns {HTMLElement}
 */
function contextRow(times, {track, from, text}) {
  const next = times.findIndex((at) => at >= from);
  const gapsBefore = times[next] === from ?
      0 :
      (times[next] - from) / (times[next] - times[next - 1]);
  const mark = make('span', '', 'mark');
  mark.style.left = `${100 * (next + 0.5 - gapsBefore) / times.length}%`;
  const axis = make('span', '', 'axis');
  axis.append(mark);
  const row = make('button', '', 'context');
  row.title = text;
  row.append(
      make('span', `meanwhile, ${track}`),
      make('time', `${(from / 1e6).toFixed(3)} s`), axis, make('span', text));
  return row;
}

/** @param {Run} run @param {(item: Evidence) => void} choose */
function showEvidence(run, choose) {
  const items = evidenceOf(run);
  const times = timesOf(items);
  element('cause').hidden = items.length === 0;
  element('cause-title').textContent =
      run.data.violation?.invariant === 'linearizability' ?
      'No order of these operations explains their responses' :
      'Evidence';
  const context = run.data.violation?.context ?? [];
  const rows = [...items, ...context].map((item, i) => {
    const row = i < items.length ? evidenceRow(run, times, item, i + 1) :
                                   contextRow(times, item);
    row.addEventListener('click', () => choose(item));
    return row;
  });
  element('evidence').style.setProperty('--times', `${times.length}`);
  element('evidence').replaceChildren(evidenceHeading(times), ...rows);
}
