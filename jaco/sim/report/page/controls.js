// Interactive state of the report, changed by mouse, keyboard and buttons.

const KEYS = [
  ['\u2190 \u2192', 'previous or next event'],
  ['f  F', 'next or previous fault'],
  ['e  E', 'next election, previous election'],
  ['v', 'go to the violation'],
  ['+ \u2212', 'zoom in or out (or use the mouse wheel)'],
  ['a d', 'scroll left or right (or drag, or use Shift and the wheel)'],
  ['0', 'show the whole run'],
  ['/', 'go to an event number, or filter messages and tracks by text'],
  ['1 \u2026 9', 'show only this node and its messages (or click its name)'],
  ['h', 'hide or show heartbeats'],
  ['Esc', 'clear all filters'],
  ['?', 'show this help'],
];

/** A report and its current view. */
class Report {
  /** @param {Run} run */
  constructor(run) {
    this.run = run;
    this.chart = new Brush(/** @type {HTMLCanvasElement} */ (element('chart')));
    this.overview =
        new Brush(/** @type {HTMLCanvasElement} */ (element('overview')));
    /** @type {View} */
    this.view = {
      from: 0,
      until: 1,
      line: Math.max(run.lines.length - 1, 0),
      hidden: new Set(),
      nodes: new Set(),
      text: '',
    };
    this.moments = readMoments(run);
    this.story = storyOf(run, this.moments);
    this.tracks = new TrackList(run);
    this.drawing = 0;
    showSpan(run, this.view, ...firstSpan(run, this.story));
    /** @type {Layout} */
    this.layout = layOut(run, this.view, 1, 1);
    this.overviewLayout = this.layout;
  }

  /**
   * Shows the view given in a URL fragment such as "#event=7&from=1.5&until=2".
   * Times are in seconds.
   * @param {string} hash
   */
  followLink(hash) {
    const wanted = new URLSearchParams(hash.slice(1));
    const from = Number(wanted.get('from')) * 1e6;
    const until = Number(wanted.get('until')) * 1e6;
    if (until > from) showSpan(this.run, this.view, from, until - from);
    const event = wanted.get('event');
    if (event !== null) this.search(event);
    this.redraw();
  }

  /**
   * Schedules a redraw. Repeated calls before the next frame draw only once.
   */
  redraw() {
    if (this.drawing !== 0) return;
    this.drawing = requestAnimationFrame(() => this.draw());
  }

  draw() {
    this.drawing = 0;
    this.layout = drawChart(this.chart, this.run, this.view);
    this.overviewLayout = drawOverview(this.overview, this.run, this.view);
    this.tracks.draw(this.layout, this.view);
    const {dataset} = this.chart.canvas;
    dataset['from'] = `${Math.round(this.view.from)}`;
    dataset['until'] = `${Math.round(this.view.until)}`;
    dataset['event'] = `${this.run.lines[this.view.line]?.event ?? ''}`;
  }

  /**
   * Selects a trace line. Does nothing if `line` is -1.
   * @param {number} line
   */
  choose(line) {
    const chosen = this.run.lines[line];
    if (chosen === undefined) return;
    this.view.line = line;
    reveal(this.run, this.view, chosen.at);
    showEvent(this.run, chosen);
    this.redraw();
  }

  /** @param {number} direction */
  step(direction) {
    this.choose(nextEvent(this.run, this.view, direction));
  }

  /** @param {number} direction */
  stepFault(direction) {
    const places = this.run.faults.map((fault) => fault.line);
    this.choose(nextOf(places, this.view.line, direction));
  }

  /** @param {number} direction */
  stepElection(direction) {
    const places = this.run.elections.map((line) => line.index);
    this.choose(nextOf(places, this.view.line, direction));
  }

  /**
   * Lists the history of `track`, or the story of the run if there is no track.
   * @param {Track} [track]
   */
  tell(track) {
    const choose = (/** @type {number} */ line) => this.choose(line);
    if (track !== undefined) {
      const title = `History of ${track.name} (Esc to go back)`;
      showStory(title, trackStory(track, this.view), choose);
    } else if (this.run.data.violation === undefined) {
      showStory('Moments', this.story, choose);
    } else {
      showStory('Events leading to the violation', this.story, choose);
    }
    if (track !== undefined || this.run.data.violation !== undefined) {
      element('story').scrollTop = element('story').scrollHeight;
    }
  }

  /** @param {Evidence} item */
  zoomTo(item) {
    showSpan(this.run, this.view, ...spanAround(timesOf([item])));
    this.choose(lineOfEvidence(this.run, item));
  }

  showViolation() {
    if (this.run.data.violation === undefined) return;
    this.tell();
    this.choose(this.run.lines.length - 1);
    showSpan(this.run, this.view, ...firstSpan(this.run, this.story));
  }

  /**
   * Multiplies the visible time range by `factor`, keeping the time `at` in
   * place.
   * @param {number} factor @param {number} [at]
   */
  zoom(factor, at = (this.view.from + this.view.until) / 2) {
    zoom(this.run, this.view, factor, at);
    this.redraw();
  }

  /**
   * Scrolls by `share`, a fraction of the visible time range.
   * @param {number} share
   */
  pan(share) {
    const span = this.view.until - this.view.from;
    showSpan(this.run, this.view, this.view.from + span * share, span);
    this.redraw();
  }

  showAll() {
    const [from, until] = wholeSpan(this.run);
    showSpan(this.run, this.view, from, until - from);
    this.redraw();
  }

  /** @param {number} node */
  toggleNode(node) {
    if (node < 1 || node > this.run.data.nodes) return;
    if (!this.view.nodes.delete(node)) this.view.nodes.add(node);
    this.redraw();
  }

  /** @param {string} family */
  toggleFamily(family) {
    if (!this.view.hidden.delete(family)) this.view.hidden.add(family);
    for (const button of document.querySelectorAll('#families button')) {
      const {dataset} = /** @type {HTMLElement} */ (button);
      const shown = !this.view.hidden.has(dataset['family'] ?? '');
      button.setAttribute('aria-pressed', `${shown}`);
    }
    this.redraw();
  }

  /**
   * Jumps to an event number, or filters the view by text.
   * @param {string} text
   */
  search(text) {
    const found = element('found');
    this.view.text = '';
    found.textContent = '';
    if (/^\d+$/.test(text)) {
      const line = lineOfEvent(this.run, text);
      if (line < 0) found.textContent = `no event ${text} in this report`;
      this.choose(line);
    } else if (text !== '') {
      this.view.text = text.toLowerCase();
      found.textContent = `${countText(this.run, this.view.text)} lines`;
    }
    this.redraw();
  }

  endFilters() {
    this.view.nodes.clear();
    for (const family of [...this.view.hidden]) this.toggleFamily(family);
    searchField().value = '';
    this.search('');
    this.tell();
  }
}

/**
 * Returns the start and length of a range around `times`, which are ascending.
 * @param {number[]} times @returns {[number, number]}
 */
function spanAround(times) {
  const last = times[times.length - 1];
  const length = Math.max(last - times[0], 2000);
  return [last - length * 1.15, length * 1.4];
}

/**
 * Returns the times that the first view must include. Operations speak for
 * themselves, but a single moment needs the step that came before it.
 * @param {Violation} violation @returns {number[]}
 */
function causeTimes({evidence, history, tracks}) {
  const own = history.filter(({track}) => tracks.includes(track));
  if (evidence.length === 0) return timesOf(own);
  const [first] = evidence;
  const earlier = own.filter(({from}) => from < first.from);
  const before = first.until === first.from ? earlier.slice(-1) : [];
  return timesOf([...before, ...evidence, ...own.slice(-1)]);
}

/**
 * Returns the time range to show first: the evidence, the moments leading to
 * the violation, or else the whole part that was recorded in full.
 * @param {Run} run @param {Moment[]} story @returns {[number, number]}
 */
function firstSpan(run, story) {
  const {violation, cutAfter} = run.data;
  const [first, last] = wholeSpan(run);
  if (violation === undefined || cutAfter === 1) {
    return [wholeFrom(run), last - wholeFrom(run)];
  }
  const times = causeTimes(violation);
  if (times.length === 1 && times[0] < run.end) times.push(run.end);
  if (times.length > 0) return spanAround(times);
  const shown = violation.invariant === 'election_safety' ? story.length : 5;
  const before = story[Math.max(story.length - shown, 0)]?.at ?? first;
  const length = Math.max(run.end - before, 50_000);
  return [run.end - length * 1.08, length * 1.14];
}

/** @returns {HTMLInputElement} */
function searchField() {
  return /** @type {HTMLInputElement} */ (element('search'));
}
