// Navigation to the next event, fault, election or matching text.

/**
 * @param {Run} run @param {View} view @param {number} direction 1 or -1
 * @returns {number} the line of the next event that the view wants, or -1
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
 * @param {number[]} places lines, in order @param {number} line
 * @param {number} direction @returns {number} -1: there is none
 */
function nextOf(places, line, direction) {
  if (direction > 0) return places.find((each) => each > line) ?? -1;
  return [...places].reverse().find((each) => each < line) ?? -1;
}

/**
 * @param {Run} run @param {string} text a number @returns {number} its line,
 * or -1
 */
function lineOfEvent(run, text) {
  const event = Number(text);
  const place = placeOf(run.lines, (line) => line.event, event);
  return run.lines[place]?.event === event ? place : -1;
}

/**
 * @param {Run} run @param {string} text @returns {number} lines that have it
 */
function countText(run, text) {
  return run.lines.filter((line) => matchesText(line, text)).length;
}
