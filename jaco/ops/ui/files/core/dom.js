// DOM helpers. Strings always become text nodes, so user input is never parsed
// as markup.

import {ROOT} from './location.js';

/** @typedef {Node|string|number|boolean|null|undefined|any[]} Child */
/**
 * @typedef {Record<string, string|number|boolean|null|undefined|
 *     ((event: any) => any)>} Attributes
 */

/** @type {WeakMap<Element, Record<string, Function>>} By event type. */
const handlers = new WeakMap();

/** @param {Event} event */
function dispatch(event) {
  const element = /** @type {Element} */ (event.currentTarget);
  handlers.get(element)?.[event.type]?.(event);
}

/**
 * @param {Element} element
 * @param {Record<string, Function>} byType
 */
function setHandlers(element, byType) {
  handlers.set(element, byType);
  for (const type in byType) element.addEventListener(type, dispatch);
}

/**
 * @param {any[]} children
 * @return {Node[]}
 */
function nodesOf(children) {
  return children.flat(Infinity)
      .filter((child) => child || child === 0)
      .map((child) => child instanceof Node ? child : new Text(child));
}

/**
 * Creates an element. A function attribute such as `onclick` is an event
 * handler. Attributes and children that are false or null are omitted.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {...Child} children
 * @return {HTMLElementTagNameMap[Tag]}
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  /** @type {Record<string, Function>} */
  const byType = {};
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') {
      byType[name.slice('on'.length)] = value;
    } else if (typeof value === 'boolean' && !name.startsWith('aria-')) {
      element.toggleAttribute(name, value);
    } else if (value !== null && value !== undefined) {
      element.setAttribute(name, String(value));
    }
  }
  setHandlers(element, byType);
  for (const node of nodesOf(children)) element.append(node);
  return element;
}

/** @param {string} id */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/** @param {Node} node */
function identityOf(node) {
  if (!(node instanceof HTMLElement)) return node.nodeName;
  return `${node.nodeName} ${node.dataset.key ?? node.classList[0]}`;
}

/**
 * Sets the children of `parent`. An existing element with the same tag and
 * `data-key`, or else first class, is updated in place, so that focus,
 * selection and typed text survive a refresh.
 * @param {Node} parent
 * @param {...Child} children
 */
export function show(parent, ...children) {
  /** @type {Map<string, ChildNode[]>} */
  const unused = new Map();
  for (const old of parent.childNodes) {
    const identity = identityOf(old);
    if (!unused.has(identity)) unused.set(identity, []);
    unused.get(identity)?.push(old);
  }
  const wanted = nodesOf(children).map((next) => {
    const old = unused.get(identityOf(next))?.shift();
    if (old && old !== next) patch(old, next);
    return old ?? next;
  });
  for (const old of [...unused.values()].flat()) old.remove();
  const focused = /** @type {HTMLElement?} */ (document.activeElement);
  wanted.forEach((node, i) => {
    const present = parent.childNodes[i] ?? null;
    if (present !== node) parent.insertBefore(node, present);
  });
  // Moving an element takes the focus from it.
  if (focused !== document.activeElement) focused?.focus({preventScroll: true});
}

/**
 * @param {Node} old
 * @param {Node} next
 */
function patch(old, next) {
  if (!(old instanceof Element && next instanceof Element)) {
    if (old.nodeValue !== next.nodeValue) old.nodeValue = next.nodeValue;
    return;
  }
  // The user decides whether a <details> is open.
  next.toggleAttribute('open', old.hasAttribute('open'));
  for (const name of old.getAttributeNames()) {
    if (!next.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const {name, value} of next.attributes) {
    if (old.getAttribute(name) === value) continue;
    if (name === 'style' && old instanceof HTMLElement) {
      old.style.cssText = value;  // The security policy forbids the attribute.
    } else {
      old.setAttribute(name, value);
    }
  }
  setHandlers(old, handlers.get(next) ?? {});
  show(old, [...next.childNodes]);
}

/** @type {Map<string, Promise<void>>} */
const vendorFiles = new Map();

/**
 * Loads a third-party script or style sheet, unless it is already loaded.
 * @param {string} name
 */
export function loadVendor(name) {
  const url = `${ROOT}~assets/vendor/${name}`;
  const loaded =
      vendorFiles.get(name) ?? new Promise((resolve, reject) => {
        const onload = () => resolve(undefined);
        const onerror = () => {
          vendorFiles.delete(name);
          reject(new Error(`cannot load ${name} from the server`));
        };
        document.head.append(
            name.endsWith('.css') ?
                h('link', {rel: 'stylesheet', href: url, onload, onerror}) :
                h('script', {src: url, onload, onerror}));
      });
  vendorFiles.set(name, loaded);
  return loaded;
}
