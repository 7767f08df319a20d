// The controls that the modules in this folder share.

import {h} from '../core/dom.js';
import {plain} from '../core/format.js';
import {button, notice} from '../core/widgets.js';

/** @param {number} number */
export function grouped(number) {
  return number.toLocaleString('en');
}

/**
 * @param {number} number
 * @param {string} noun
 */
export function counted(number, noun) {
  return `${grouped(number)} ${noun}${number === 1 ? '' : 's'}`;
}

/**
 * Runs `work`. Shows its error in `place`, or empties `place` on success.
 * @param {HTMLElement} place
 * @param {string} what The words that follow "Cannot".
 * @param {() => Promise<unknown>} work
 */
export async function attempt(place, what, work) {
  try {
    await work();
    place.replaceChildren();
  } catch (error) {
    const text =
        plain(`Cannot ${what}: ${/** @type {Error} */ (error).message}`);
    if (place.textContent !== text) place.replaceChildren(notice('bad', text));
  }
}

/**
 * @param {Element} element
 * @param {boolean} pressed
 */
export function setPressed(element, pressed) {
  element.setAttribute('aria-pressed', String(pressed));
}

/**
 * Returns a button that switches an option on and off.
 * @param {string} text
 * @param {boolean} pressed
 * @param {(pressed: boolean) => void} changed
 */
export function toggle(text, pressed, changed) {
  const element = button(text, () => {
    const next = element.getAttribute('aria-pressed') !== 'true';
    setPressed(element, next);
    changed(next);
  });
  setPressed(element, pressed);
  return element;
}

/**
 * Returns a field for text that a phone must not correct.
 * @param {string} label
 * @param {Record<string, any>} attributes
 */
export function textField(label, attributes) {
  return /** @type {HTMLInputElement} */ (h('input', {
    'aria-label': label,
    'placeholder': label,
    'autocapitalize': 'none',
    'autocomplete': 'off',
    'spellcheck': 'false',
    ...attributes,
  }));
}

/**
 * Returns a row of controls in which Enter calls `submitted`.
 * @param {() => void} submitted
 * @param {...any} children
 */
export function toolbarForm(submitted, ...children) {
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    submitted();
  };
  return h('form', {class: 'toolbar tool-form', onsubmit}, ...children);
}

/**
 * Returns links to the folders that lead to `path`.
 * @param {string} top The name of the empty prefix.
 * @param {string} path
 * @param {(prefix: string, name: string) => Node} linkTo
 */
export function pathLinks(top, path, linkTo) {
  const names = path.split('/').slice(0, -1).map((name) => `${name}/`);
  return h(
      'nav', {'class': 'path-links', 'aria-label': 'Path'}, linkTo('', top),
      names.map((name, i) => linkTo(names.slice(0, i + 1).join(''), name)));
}

/**
 * Lets the style sheet extend `element` to the bottom of the window.
 * @param {HTMLElement} element
 * @param {AbortSignal} signal
 */
export function fillWindow(element, signal) {
  const resizes = new ResizeObserver(
      () => requestAnimationFrame(() => {
        const top = element.getBoundingClientRect().top + window.scrollY;
        element.style.setProperty('--top', `${Math.ceil(top)}px`);
      }));
  resizes.observe(element.closest('main') ?? document.body);
  signal.addEventListener('abort', () => resizes.disconnect());
}

/** Pages through a list whose API can only continue from a cursor. */
export class Pager {
  /**
   * @param {string} cursor Where the page starts; empty for the first page.
   * @param {() => void} moved
   */
  constructor(cursor, moved) {
    this.cursor = cursor;
    this.nextCursor = '';
    /** @type {string[]} */
    this.visited = [];
    const move = (/** @type {string} */ to) => {
      this.cursor = to;
      this.nextCursor = '';
      moved();
    };
    this.back = button('Previous', () => move(this.visited.pop() ?? ''));
    this.next = button('Next', () => {
      if (!this.nextCursor) return;
      this.visited.push(this.cursor);
      move(this.nextCursor);
    });
    this.summary = h('span', {class: 'quiet', role: 'status'});
    this.element =
        h('div', {class: 'toolbar tool-pager'}, this.summary, this.back,
          this.next);
    this.update('', '');
    this.rewind = () => {
      this.visited = [];
      move('');
    };
  }

  /**
   * @param {string} nextCursor Empty on the last page.
   * @param {string} summary
   */
  update(nextCursor, summary) {
    this.nextCursor = nextCursor;
    if (this.summary.textContent !== summary) {
      this.summary.textContent = summary;
    }
    this.back.textContent =
        this.cursor && this.visited.length === 0 ? 'First' : 'Previous';
    this.back.toggleAttribute('disabled', !this.cursor);
    this.next.toggleAttribute('disabled', !nextCursor);
    this.back.hidden = this.next.hidden = !this.cursor && !nextCursor;
  }
}
