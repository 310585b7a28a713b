// DOM helpers. None accepts markup: API data goes only into text nodes and attributes, which
// prevents injection.

import { withoutOverrides } from './text-direction.js';

/** @typedef {Node|string|number|null|undefined|false} Child */
/** @typedef {Record<string, unknown>} Props */

const svgSpace = 'http://www.w3.org/2000/svg';

/**
 * Creates an element. In props, text sets the content and on* adds a listener. All other keys are
 * passed to setAttribute.
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} tag
 * @param {Props} [props]
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[K]}
 */
export function h(tag, props, ...children) {
  const el = document.createElement(tag);
  apply(el, props);
  append(el, children);
  return el;
}

/**
 * Makes an SVG element, as h does.
 * @template {keyof SVGElementTagNameMap} K
 * @param {K} tag
 * @param {Props} [props]
 * @param {...Child} children
 * @returns {SVGElementTagNameMap[K]}
 */
export function svg(tag, props, ...children) {
  const el = document.createElementNS(svgSpace, tag);
  apply(el, props);
  append(el, children);
  return el;
}

/**
 * @param {Element} el
 * @param {Props|undefined} props
 */
function apply(el, props) {
  for (const [key, value] of Object.entries(props ?? {})) {
    if (key === 'text') {
      el.textContent = String(value);
    } else if (key.startsWith('on') && typeof value === 'function') {
      el.addEventListener(key.slice(2), /** @type {EventListener} */ (value));
    } else {
      setAttribute(el, key, value);
    }
  }
}

/**
 * @param {Element} el
 * @param {Child[]} children
 */
function append(el, children) {
  for (const child of children) {
    if (child !== null && child !== undefined && child !== false) {
      el.append(child instanceof Node ? child : String(child));
    }
  }
}

/**
 * Sets an attribute only if it differs, to avoid a style recalculation. null and undefined remove
 * it. So does false, except for ARIA attributes.
 * @param {Element} el
 * @param {string} name
 * @param {unknown} value
 */
export function setAttribute(el, name, value) {
  // ARIA booleans are "true" or "false"; others are present or absent.
  const word = name.startsWith('aria-');
  if (value === null || value === undefined || (value === false && !word)) {
    el.removeAttribute(name);
    return;
  }
  const text = value === true && !word ? '' : String(value);
  if (el.getAttribute(name) !== text) {
    el.setAttribute(name, text);
  }
}

/**
 * Sets the text of an element if it differs.
 * @param {Element} el
 * @param {string} text
 */
export function setText(el, text) {
  if (el.textContent !== text) {
    el.textContent = text;
  }
}

/**
 * Replaces the children of an element.
 * @param {Element} el
 * @param {...Child} children
 */
export function replace(el, ...children) {
  el.replaceChildren();
  append(el, children);
}

/**
 * Wraps untrusted text in <bdi>, so that its direction marks do not affect the text around it. Overrides are
 * removed, because the agent's own sentences can quote a user's note.
 * @param {string} text
 * @param {string} [className]
 */
export function isolated(text, className) {
  return h('bdi', { class: className, text: withoutOverrides(text) });
}

/**
 * @param {string} label
 * @param {(event: MouseEvent) => void} act
 * @param {Props} [props]
 */
export function button(label, act, props) {
  return h('button', { type: 'button', onclick: act, ...props }, label);
}

/** The head of a table. @param {Child[]} labels of the columns */
export const tableHead = (labels) =>
  h('thead', {}, h('tr', {}, ...labels.map((label) => h('th', { scope: 'col' }, label))));

/**
 * A table whose cells carry the headings of their columns. On a phone, each row wraps into several lines, and
 * these labels replace the head.
 * @param {string[]} heads
 * @param {HTMLTableRowElement[]} rows
 * @param {Props} [props]
 */
export function labelledTable(heads, rows, props) {
  for (const row of rows) {
    [...row.cells].forEach((cell, i) => setAttribute(cell, 'data-label', cell.textContent ? heads[i] : null));
  }
  return h(
    'table',
    { class: 'list wraps', ...props },
    tableHead(heads.map((head) => isolated(head))),
    h('tbody', {}, ...rows),
  );
}

/** Saves data as a file. @param {Blob} blob @param {string} name */
export function download(blob, name) {
  const link = h('a', { href: URL.createObjectURL(blob), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}

/**
 * Returns the first matching element, and throws if there is none.
 * @template {Element} T
 * @param {ParentNode} root
 * @param {string} selector
 * @param {new () => T} kind
 * @returns {T}
 */
export function find(root, selector, kind) {
  const el = root.querySelector(selector);
  if (!(el instanceof kind)) {
    throw new Error(`no ${selector} in the page`);
  }
  return el;
}

/**
 * A button for an action that a double click must not do twice.
 * @param {string} label
 * @param {() => void} act
 * @param {Props} [props]
 */
export const actionButton = (label, act, props) => button(label, (event) => event.detail > 1 || act(), props);

/** @type {WeakMap<Element, string>} */
let drawnFrom = new WeakMap();

/** Makes the next redraw of every element take effect. Words such as "tomorrow" change although their data does not. */
export function expireDrawings() {
  drawnFrom = new WeakMap();
}

/** A paragraph that warns of missing or outdated data, or nothing. @param {string} text */
export const warning = (text) => text !== '' && h('p', { class: 'is-warning', role: 'status' }, isolated(text));

/**
 * Replaces the children of an element if their data has changed. The focus moves to the
 * control with the same ID, label or target.
 * @param {Element} el
 * @param {unknown} data compared as JSON
 * @param {() => Child[]} children
 */
export function redraw(el, data, children) {
  const key = JSON.stringify(data);
  if (drawnFrom.get(el) === key) {
    return;
  }
  drawnFrom.set(el, key);
  const identity = (/** @type {Element|null} */ e) => e?.id || e?.getAttribute('aria-label') || e?.getAttribute('href');
  const focused = el.contains(document.activeElement) && identity(document.activeElement);
  replace(el, ...children());
  const same = focused && [...el.querySelectorAll('*')].find((e) => identity(e) === focused);
  if (same instanceof HTMLElement) {
    same.focus({ preventScroll: true });
  }
}
