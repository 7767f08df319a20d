// The log viewer: its controls, and the link between source and pane.

import {h} from '../core/dom.js';
import {plain} from '../core/format.js';
import {setQuery} from '../core/location.js';
import {button} from '../core/widgets.js';

import {saveAs} from './bytes.js';
import * as controls from './controls.js';
import {LogSource} from './log_source.js';
import {LogView} from './log_view.js';

const EARLIER_BYTES = 2 << 20;
// Scrolling this close to the top loads earlier lines.
const NEAR_TOP_PX = 400;
const TYPING_PAUSE_MS = 150;

class LogViewer {
  /** @param {LogSource} source */
  constructor(source) {
    this.source = source;
    const {task, type} = source.query;
    this.view =
        new LogView(`${type} of ${task}`, () => this.scrolled(), source.signal);
    this.view.element.addEventListener('keydown', (event) => this.onKey(event));
    /** @type {Promise<void>|null} */
    this.loading = null;
    this.typing = 0;
    this.searched = '';
    this.problem = h('div', {});
    this.state = h('span', {role: 'status'}, 'Connecting');
    this.extent = h('span', {});
    this.found = h('span', {class: 'log-found'});
    this.followButton =
        controls.toggle('Follow', true, (on) => this.follow(on));
    this.field = controls.textField('Search the log', {
      type: 'search',
      oninput: () => {
        clearTimeout(this.typing);
        this.typing = setTimeout(() => this.search(), TYPING_PAUSE_MS);
      },
    });
    source.follow(
        (lines, unfinished) => {
          this.view.append(lines, unfinished);
          this.report();
          if (this.searched && !this.loading && this.hasEarlier()) {
            this.loadAll();
          }
        },
        (state) => {
          this.state.textContent = plain(state);
          this.state.classList.toggle('log-trouble', state.includes(':'));
          this.report();
        });
  }

  buttons() {
    const {view} = this;
    return [
      this.followButton,
      controls.toggle(
          'Wrap', true,
          (on) => view.keepPosition(
              () => view.element.classList.toggle('wrap', on))),
      button('Top', () => this.goToTop()),
      button('Download', () => this.download()),
    ];
  }

  searchForm() {
    return controls.toolbarForm(
        () => this.step(-1), this.field, button('Older', () => this.step(-1)),
        button('Newer', () => this.step(1)),
        controls.toggle(
            'Only matches', false,
            (on) => this.view.search(this.searched, on)));
  }

  pane() {
    return [
      this.problem,
      h('p', {class: 'log-status quiet'}, this.state, this.extent, this.found),
      this.view.element,
    ];
  }

  hasEarlier() {
    return this.source.start > 0 && !this.view.truncated;
  }

  report() {
    const {view} = this;
    const lines = controls.counted(view.lineCount(), 'line');
    let extent = this.hasEarlier() ? `Last ${lines}` : lines;
    if (view.truncated) extent = `Last ${lines} (the viewer's limit)`;
    this.extent.textContent = this.loading ? `${extent}, loading more` : extent;
    const number = view.position();
    const position = number ? `${controls.grouped(number)} of ` : '';
    this.found.textContent = this.searched &&
        position + controls.counted(view.matchCount(), 'matching line');
    controls.setPressed(this.followButton, view.following);
  }

  scrolled() {
    const {following, element} = this.view;
    controls.setPressed(this.followButton, following);
    if (!following && element.scrollTop < NEAR_TOP_PX && this.hasEarlier()) {
      this.loadEarlier();
    }
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    /** @type {Record<string, () => void>} */
    const actions = {
      '/': () => this.field.focus(),
      'Home': () => this.goToTop(),
      'End': () => this.follow(true),
    };
    if (!(event.key in actions)) return;
    event.preventDefault();
    event.stopPropagation();
    actions[event.key]();
  }

  /** @param {boolean} on */
  follow(on) {
    this.view.following = on;
    this.view.keepAtEnd();
    this.report();
  }

  loadEarlier() {
    if (this.loading) return this.loading;
    const load = async () =>
        this.view.prepend(await this.source.readEarlier(EARLIER_BYTES));
    this.loading =
        controls.attempt(this.problem, 'load earlier lines', load).then(() => {
          this.loading = null;
          this.report();
        });
    this.report();
    return this.loading;
  }

  /** Loads earlier lines up to the viewer's limit. Returns false on failure. */
  async loadAll() {
    while (this.hasEarlier()) {
      await this.loadEarlier();
      if (this.problem.hasChildNodes()) return false;
    }
    return true;
  }

  async goToTop() {
    await this.loadAll();
    this.follow(false);
    this.view.scrollTo(0);
  }

  async download() {
    const {id, query: {task, type}} = this.source;
    if (await this.loadAll()) {
      saveAs(`${id.slice(0, 8)}-${task}.${type}.log`, this.view.text());
    }
  }

  /** Searches the whole log, and selects the newest match once it is loaded. */
  async search() {
    const text = this.field.value;
    if (text === this.searched) return;
    this.searched = text;
    const {view} = this;
    view.search(text, view.filtered);
    const selectNewest = () => {
      if (!view.current && !view.filtered) view.step(-1);
      this.report();
    };
    selectNewest();
    if (text && await this.loadAll()) selectNewest();
  }

  /** @param {1|-1} direction */
  step(direction) {
    if (this.field.value === this.searched) {
      this.view.step(direction);
      this.report();
    } else {
      this.search();
    }
  }
}

/**
 * Returns the stream to show first: stderr for a task that has failed or
 * restarted and otherwise stdout, unless only the other one has output.
 * @param {any} alloc
 * @param {string} task
 * @param {AbortSignal} signal
 */
async function chooseStream(alloc, task, signal) {
  const state = alloc.TaskStates?.[task];
  const types = ['stdout', 'stderr'];
  if (state?.Failed || state?.Restarts > 0) types.reverse();
  const used = await Promise.all(types.map(
      (type) => new LogSource(alloc, task, type, signal)
                    .hasOutput()
                    .catch(() => false)));
  return types.find((_, i) => used[i]) ?? 'stdout';
}

/**
 * @param {HTMLElement} root
 * @param {{alloc: any, task: string, type: string}} props
 * @param {AbortSignal} signal
 */
export async function mountLogs(root, {alloc, task, type}, signal) {
  const types = ['stdout', 'stderr'];
  const switches = types.map((name) => button(name, () => {
                               setQuery({type: name});
                               open(name);
                             }));
  const buttons = h('div', {class: 'log-buttons'});
  const pane = h('div', {}, h('p', {class: 'log-status quiet'}, 'Connecting'));
  /** @type {AbortController|undefined} */
  let stream;
  const open = (/** @type {string} */ name) => {
    stream?.abort();
    stream = new AbortController();
    const viewer =
        new LogViewer(new LogSource(alloc, task, name, stream.signal));
    switches.forEach((one, i) => controls.setPressed(one, types[i] === name));
    buttons.replaceChildren(...viewer.buttons(), viewer.searchForm());
    pane.replaceChildren(...viewer.pane());
    controls.fillWindow(viewer.view.element, stream.signal);
  };
  signal.addEventListener('abort', () => stream?.abort());
  const bar = h('div', {class: 'toolbar log-bar'}, switches, buttons);
  root.append(h('div', {class: 'tool'}, bar, pane));
  const first =
      types.includes(type) ? type : await chooseStream(alloc, task, signal);
  if (!signal.aborted && !stream) open(first);
}
