// Navigation to the next event, fault, election or matching text.

/**
 * Returns the line of the next event that passes the view's filters, or -1.
 * `direction` is 1 for forward and -1 for backward.
 * @param {Run} run @param {View} view @param {number} direction
 * @returns {number}
 */
function nextEvent(run, view, direction) {
  const {lines} = run;
  const now = lines[view.line]?.event ?? 0;
  let place = view.line;
  while (lines[place] !== undefined &&
         (lines[place].event === now || !wants(view, lines[place]))) {
    place += direction;
  }
  if (lines[place] === undefined) return -1;
  return placeOf(lines, (line) => line.event, lines[place].event);
}

/**
 * Returns the element of `places` that follows `line` in `direction`, or -1 if
 * there is none. `places` holds line indexes in ascending order.
 * @param {number[]} places @param {number} line
 * @param {number} direction @returns {number}
 */
function nextOf(places, line, direction) {
  if (direction > 0) return places.find((each) => each > line) ?? -1;
  return [...places].reverse().find((each) => each < line) ?? -1;
}

/**
 * Returns the line of the event whose number is given in `text`, or -1.
 * @param {Run} run @param {string} text @returns {number}
 */
function lineOfEvent(run, text) {
  const event = Number(text);
  const place = placeOf(run.lines, (line) => line.event, event);
  return run.lines[place]?.event === event ? place : -1;
}

/**
 * Returns the number of trace lines that contain `text`.
 * @param {Run} run @param {string} text @returns {number}
 */
function countText(run, text) {
  return run.lines.filter((line) => matchesText(line, text)).length;
}
