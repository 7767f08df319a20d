// The scrolling pane of the log viewer. Lines are grouped in blocks, and only
// the blocks near the visible area have content. The others are empty boxes.

import {h} from '../core/dom.js';

/** @typedef {import('./ansi.js').Line} Line */

// Beyond these limits, the oldest lines are dropped.
const LINES_MAX = 500000;
const CHARACTERS_MAX = 64 << 20;

const BLOCK_LINES = 100;
const BLOCK_CHARACTERS = 32768;
// The line height in tools.css.
const LINE_PX = 18;

/**
 * Returns the styled text between two positions of a line.
 * @param {Line} line
 * @param {number} from
 * @param {number} to
 */
function styledText({text, runs}, from, to) {
  return runs.flatMap(({start, style}, i) => {
    const end = Math.min(to, runs[i + 1]?.start ?? to);
    const part = text.slice(Math.max(from, start), end);
    if (!part) return [];
    const span = h('span', {}, part);
    Object.assign(span.style, style);
    return [span];
  });
}

/**
 * @param {Line} line
 * @param {RegExp|null} pattern What to highlight.
 */
function drawLine(line, pattern) {
  const row = h('div', {class: 'log-line'});
  let done = 0;
  for (const match of pattern ? line.text.matchAll(pattern) : []) {
    const start = match.index ?? 0;
    row.append(...styledText(line, done, start), h('mark', {}, match[0]));
    done = start + match[0].length;
  }
  row.append(...styledText(line, done, line.text.length));
  if (!line.text) row.append(h('br', {}));
  return row;
}

class Block {
  /** @param {LogView} view */
  constructor(view) {
    this.view = view;
    this.element = h('div', {});
    /** @type {Line[]} */
    this.lines = [];
    /** @type {Line[]} */
    this.matches = [];
    this.characters = 0;
    this.drawn = false;
  }

  isFull() {
    return this.lines.length >= BLOCK_LINES ||
        this.characters >= BLOCK_CHARACTERS;
  }

  shown() {
    return this.view.filtered && this.view.pattern ? this.matches : this.lines;
  }

  /** @param {Line} line */
  add(line) {
    this.lines.push(line);
    this.characters += line.text.length;
    if (this.view.isMatch(line)) this.matches.push(line);
  }

  /** Adds missing rows. Existing rows stay, and so does selected text. */
  update() {
    const shown = this.shown();
    this.element.hidden = shown.length === 0;
    this.element.style.height = this.drawn ? '' : `${shown.length * LINE_PX}px`;
    if (!this.drawn) return;
    for (const line of shown.slice(this.element.childElementCount)) {
      const row = drawLine(line, this.view.pattern);
      row.classList.toggle('current', line === this.view.current);
      this.element.append(row);
    }
  }

  draw() {
    this.drawn = true;
    this.update();
  }

  /** @param {number} height The measured height, which the box keeps. */
  erase(height) {
    if (!this.drawn) return;
    this.drawn = false;
    this.element.style.height = `${height}px`;
    this.element.replaceChildren();
  }

  searchAgain() {
    this.matches = this.lines.filter((line) => this.view.isMatch(line));
    this.element.replaceChildren();
    this.update();
  }
}

export class LogView {
  /**
   * @param {string} label
   * @param {() => void} scrolled
   * @param {AbortSignal} signal
   */
  constructor(label, scrolled, signal) {
    /** @type {RegExp|null} */
    this.pattern = null;
    /** @type {Line|null} The selected match. */
    this.current = null;
    this.filtered = false;
    this.following = true;
    this.truncated = false;
    this.lastTop = 0;
    /** @type {WeakMap<Element, Block>} */
    this.blockOf = new WeakMap();
    // The last block holds only the unfinished line.
    this.tail = new Block(this);
    this.tail.draw();
    this.blocks = [this.tail];
    this.element =
        h('div', {
          'class': 'log wrap',
          'tabindex': 0,
          'role': 'region',
          'aria-label': label
        },
          this.tail.element);
    this.element.addEventListener('scroll', () => {
      this.noteScroll();
      scrolled();
    });
    this.visibility = new IntersectionObserver(
        (entries) => this.drawVisible(entries),
        {root: this.element, rootMargin: '800px 1000000px'});
    const resizes = new ResizeObserver(() => this.keepAtEnd());
    resizes.observe(this.element);
    signal.addEventListener('abort', () => {
      this.visibility.disconnect();
      resizes.disconnect();
    });
  }

  /** Scrolling up stops following, and scrolling to the end resumes it. */
  noteScroll() {
    const {scrollTop, scrollHeight, clientHeight} = this.element;
    const atEnd = scrollHeight - scrollTop - clientHeight < 2;
    if (scrollTop < this.lastTop && !atEnd) this.following = false;
    if (scrollTop > this.lastTop && atEnd) this.following = true;
    this.lastTop = scrollTop;
  }

  /** @param {number} top */
  scrollTo(top) {
    this.element.scrollTop = top;
    this.lastTop = this.element.scrollTop;
  }

  keepAtEnd() {
    if (this.following) this.scrollTo(this.element.scrollHeight);
  }

  /**
   * Runs `change`, which alters heights, and keeps the visible lines in place.
   * @param {() => void} change
   */
  keepPosition(change) {
    this.noteScroll();
    const top = this.lastTop;
    const anchor = this.following ?
        undefined :
        this.blocks.find(
            ({element}) => element.offsetTop + element.offsetHeight > top);
    const before = anchor?.element.offsetTop ?? 0;
    change();
    const moved = (anchor?.element.offsetTop ?? 0) - before;
    if (moved !== 0) this.scrollTo(top + moved);
    this.keepAtEnd();
  }

  /** @param {IntersectionObserverEntry[]} entries */
  drawVisible(entries) {
    this.keepPosition(() => {
      for (const {target, isIntersecting, boundingClientRect} of entries) {
        const block = this.blockOf.get(target);
        if (isIntersecting) {
          block?.draw();
        } else {
          block?.erase(boundingClientRect.height);
        }
      }
    });
  }

  /** @param {(block: Block) => number} measure */
  sum(measure) {
    return this.blocks.reduce((total, block) => total + measure(block), 0);
  }

  lineCount() {
    return this.sum((block) => block.lines.length);
  }

  /**
   * Inserts lines before the block at `index`, and then applies the limits.
   * @param {number} index
   * @param {Line[]} lines
   */
  insert(index, lines) {
    let block = this.blocks[index - 1];
    for (const line of lines) {
      if (!block || block.isFull()) {
        block?.update();
        block = new Block(this);
        this.blocks[index].element.before(block.element);
        this.blocks.splice(index++, 0, block);
        this.blockOf.set(block.element, block);
        this.visibility.observe(block.element);
      }
      block.add(line);
    }
    block?.update();
    this.dropOldest();
  }

  dropOldest() {
    let lines = this.lineCount();
    let characters = this.sum((block) => block.characters);
    while (lines > LINES_MAX || characters > CHARACTERS_MAX) {
      const [oldest] = this.blocks.splice(0, 1);
      lines -= oldest.lines.length;
      characters -= oldest.characters;
      this.visibility.unobserve(oldest.element);
      oldest.element.remove();
      this.truncated = true;
    }
  }

  /**
   * @param {Line[]} lines
   * @param {Line[]} unfinished Replaces the previous unfinished line.
   */
  append(lines, unfinished) {
    this.keepPosition(() => {
      this.tail.lines = unfinished;
      this.tail.searchAgain();
      this.insert(this.blocks.length - 1, lines);
      // Waiting for the observer would show an empty frame.
      if (this.following) this.blocks.slice(-3).forEach((b) => this.drawNow(b));
    });
  }

  /** @param {Line[]} lines */
  prepend(lines) {
    if (!this.truncated) this.keepPosition(() => this.insert(0, lines));
  }

  /**
   * Draws a block. Observing it again erases it if it stays out of sight.
   * @param {Block} block
   */
  drawNow(block) {
    if (block.drawn) return;
    block.draw();
    this.visibility.unobserve(block.element);
    this.visibility.observe(block.element);
  }

  /** @param {Line} line */
  isMatch(line) {
    return this.pattern !== null && line.text.search(this.pattern) >= 0;
  }

  /** Returns the number of the selected match, from 1, or else 0. */
  position() {
    if (!this.current) return 0;
    let before = 0;
    for (const {matches} of this.blocks) {
      const index = matches.indexOf(this.current);
      if (index >= 0) return before + index + 1;
      before += matches.length;
    }
    return 0;
  }

  matchCount() {
    return this.sum((block) => block.matches.length);
  }

  /**
   * Highlights `text`, ignoring case.
   * @param {string} text
   * @param {boolean} filtered Whether to hide the other lines.
   */
  search(text, filtered) {
    const literal = text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
    this.pattern = text ? new RegExp(literal, 'gi') : null;
    this.filtered = filtered;
    if (this.current && !this.isMatch(this.current)) this.current = null;
    this.keepPosition(() => this.blocks.forEach((one) => one.searchAgain()));
    if (this.current && !this.following) this.select(this.current);
  }

  /**
   * Selects the next or the previous match. The newest is selected first.
   * @param {1|-1} direction
   */
  step(direction) {
    const count = this.matchCount();
    const position = this.position();
    let index = (count - 1 + (position && position + direction)) % count;
    for (const {matches} of this.blocks) {
      if (index < matches.length) return this.select(matches[index]);
      index -= matches.length;
    }
  }

  /** @param {Line} line */
  select(line) {
    const index = this.blocks.findIndex(({matches}) => matches.includes(line));
    if (index < 0) return;
    this.current = line;
    this.following = false;
    this.element.querySelector('.current')?.classList.remove('current');
    // Drawing the block above later would move the line.
    const block = this.blocks[index];
    this.drawNow(this.blocks[index - 1] ?? block);
    this.drawNow(block);
    const row = block.element.children[block.shown().indexOf(line)];
    row.classList.add('current');
    const mark = /** @type {HTMLElement} */ (row.querySelector('mark'));
    this.element.scrollLeft = mark.offsetLeft - this.element.clientWidth / 2;
    this.scrollTo(mark.offsetTop - this.element.clientHeight / 2);
  }

  /** Returns the loaded lines as text, in pieces. */
  text() {
    return this.blocks.map(
        ({lines}) => lines.map((line) => `${line.text}\n`).join(''));
  }
}
