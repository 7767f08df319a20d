// Shows the tracks in collapsible groups, on the time axis of the chart. Only
// the rows that are scrolled into view have contents.

/** All groups start expanded if the run has at most this many tracks. */
const EXPANDED_TRACKS_MAX = 8;
/** Widths in pixels. */
const STEP_WIDTH_MIN = 3;
const LABEL_WIDTH_MIN = 28;
const NUMBER_WIDTH = 17;

/**
 * Returns the steps that are in view and pass the filters.
 * @param {Track} track @param {View} view @returns {Step[]}
 */
function stepsInView(track, view) {
  const named = track.name.toLowerCase().includes(view.text);
  return track.steps.filter(
      ({from, until, text, line: {node}}) => from <= view.until &&
          until >= view.from &&
          (view.nodes.size === 0 || node === 0 || view.nodes.has(node)) &&
          (named || text.toLowerCase().includes(view.text)));
}

/**
 * Returns a bar for each step that a later one does not cover. A label may
 * extend beyond its bar, up to the next step.
 * @param {Layout} layout @param {Step[]} steps @returns {HTMLElement[]}
 */
function stepBars(layout, steps) {
  const bars = [];
  let next = Infinity;
  for (const {from, until, text, tone, line} of [...steps].reverse()) {
    const x = Math.max(xOf(layout, from), layout.left);
    if (next - x < STEP_WIDTH_MIN) continue;
    const width = Math.min(xOf(layout, until), layout.right) - x;
    const bar = make('i', '', `step ${tone}`);
    bar.style.left = `${x}px`;
    bar.style.width = `${Math.max(width, STEP_WIDTH_MIN)}px`;
    bar.title = `${(from / 1e6).toFixed(6)} s: ${withArrows(text)}`;
    bar.dataset['line'] = `${line.index}`;
    const room = Math.min(next, layout.right) - x;
    if (room >= LABEL_WIDTH_MIN) {
      const label = bar.appendChild(make('span', withArrows(text)));
      label.style.maxWidth = `${room - 2}px`;
    }
    bars.push(bar);
    next = x;
  }
  return bars.reverse();
}

/**
 * Returns markers with the numbers of the track's rows in the evidence. Markers
 * that would overlap move to the left.
 * @param {Run} run @param {Layout} layout @param {Track} track
 * @returns {HTMLElement[]}
 */
function evidenceMarkers(run, layout, track) {
  const markers = [];
  let left = Infinity;
  for (const [i, item] of [...evidenceOf(run).entries()].reverse()) {
    if (item.track !== track.name) continue;
    if (item.from < layout.from || item.from > layout.until) continue;
    left = Math.min(xOf(layout, item.from), left) - NUMBER_WIDTH;
    const marker = make('b', `${i + 1}`, 'number');
    marker.style.left = `${left}px`;
    marker.title = withArrows(item.text);
    markers.push(marker);
  }
  return markers;
}

class TrackGroup {
  /** @param {string} title @param {Track[]} tracks */
  constructor(title, tracks) {
    this.title = title;
    this.count = make('small', '');
    this.details = document.createElement('details');
    this.details.appendChild(make('summary', title)).append(this.count);
    this.rows = tracks.map((track) => {
      const row = this.details.appendChild(make('div', '', 'track'));
      const name = row.appendChild(make('button', track.name));
      name.title = `Show the history of ${track.name}`;
      name.dataset['track'] = track.name;
      return {track, row, bars: row.appendChild(make('div', ''))};
    });
  }

  /**
   * Hides the tracks that have nothing in view, unless they are involved in the
   * violation. Returns the number of tracks that remain.
   * @param {View} view @returns {number}
   */
  filter(view) {
    for (const {track, row} of this.rows) {
      row.hidden =
          this.title !== INVOLVED && stepsInView(track, view).length === 0;
    }
    const shown = this.rows.filter(({row}) => !row.hidden).length;
    this.count.textContent = shown === this.rows.length ?
        ` ${shown}` :
        ` ${shown} of ${this.rows.length} in view`;
    return shown;
  }
}

class TrackList {
  /** @param {Run} run */
  constructor(run) {
    this.run = run;
    this.list = element('tracks');
    this.searched = '';
    this.groups =
        [INVOLVED, ...new Set(TRACK_GROUPS.values())].flatMap((title) => {
          const own =
              [...run.tracks.values()].filter(({group}) => group === title);
          return own.length === 0 ? [] : [new TrackGroup(title, own)];
        });
    for (const {title, details} of this.groups) {
      details.open =
          title === INVOLVED || run.tracks.size <= EXPANDED_TRACKS_MAX;
      this.list.append(details);
    }
  }

  /** @param {Layout} layout @param {View} view */
  draw(layout, view) {
    this.list.style.setProperty('--gutter', `${layout.left}px`);
    const newSearch = view.text !== '' && view.text !== this.searched;
    this.searched = view.text;
    for (const group of this.groups) {
      if (group.filter(view) > 0 && newSearch) group.details.open = true;
    }
    // Measure all rows before changing any, so that the layout is computed
    // once.
    const frame = this.list.getBoundingClientRect();
    const expanded =
        this.groups.flatMap(({details, rows}) => details.open ? rows : []);
    const visible = expanded.filter(({row}) => {
      const {top, bottom} = row.getBoundingClientRect();
      return !row.hidden && bottom >= frame.top && top <= frame.bottom;
    });
    for (const {bars} of expanded) bars.replaceChildren();
    for (const {track, bars} of visible) {
      bars.append(
          ...stepBars(layout, stepsInView(track, view)),
          ...evidenceMarkers(this.run, layout, track));
    }
  }
}
