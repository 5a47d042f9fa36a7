// Builds and updates elements. Strings only ever become text nodes, so a name cannot become markup.

/** @typedef {Node | string | number | null | undefined | false | Child[]} Child */

/**
 * Creates an element. `tag` may be followed by classes, as in "td.number".
 * @param {string} tag
 * @param {Record<string, string | number | boolean | null | undefined>} [attributes]
 * @param {...Child} children
 * @returns {HTMLElement}
 */
export function h(tag, attributes = {}, ...children) {
  const [name, ...classes] = tag.split('.');
  const element = document.createElement(name);
  if (classes.length > 0) element.className = classes.join(' ');
  for (const [key, value] of Object.entries(attributes)) {
    if (value !== null && value !== undefined && value !== false) setAttribute(element, key, value === true ? '' : String(value));
  }
  element.append(...present(children));
  return element;
}

/**
 * Makes the children of `parent` equal to `children`. Elements that stay keep the focus and the selection.
 * @param {Element} parent
 * @param {...Child} children
 */
export function update(parent, ...children) {
  const wanted = present(children).map((child) => (child instanceof Node ? child : new Text(child)));
  wanted.forEach((node, index) => {
    const current = parent.childNodes[index];
    if (!current) parent.append(node);
    else if (current.nodeName !== node.nodeName) current.replaceWith(node);
    else if (current instanceof HTMLElement) updateElement(current, node);
    else if (current.nodeValue !== node.nodeValue) current.nodeValue = node.nodeValue;
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

/** @param {Child[]} children */
function present(children) {
  return children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false);
}

/** The content security policy forbids the style attribute, but not the style object. */
function setAttribute(element, key, value) {
  if (key === 'style') element.style.cssText = value;
  else element.setAttribute(key, value);
}

function updateElement(current, wanted) {
  const isChart = current instanceof HTMLCanvasElement; // the chart library sets its size
  if (current instanceof HTMLDetailsElement && current.dataset.key === wanted.dataset.key) wanted.open = current.open; // the reader decides
  for (const key of current.getAttributeNames()) {
    if (!wanted.hasAttribute(key) && !isChart) current.removeAttribute(key);
  }
  for (const { name, value } of wanted.attributes) {
    if (current.getAttribute(name) !== value) setAttribute(current, name, value);
  }
  if (current.type === 'search' && current !== document.activeElement) current.value = wanted.value;
  update(current, ...wanted.childNodes);
}

/** Longer than any topic's name. */
const SHOWN_CHARACTERS_MAX = 250;

/**
 * A name that a user has chosen. It may be very long, or written from right to left. It is quoted if it is empty, or has
 * white space that would not be seen.
 * @param {string} text
 */
export function userText(text) {
  const shown = /^$|^\s|\s$|\s\s|[\0-\x1f]/.test(text) ? JSON.stringify(text) : text;
  const characters = [...shown];
  return h('bdi', {}, characters.length > SHOWN_CHARACTERS_MAX ? `${characters.slice(0, SHOWN_CHARACTERS_MAX).join('')}…` : shown);
}

/**
 * @param {'good' | 'warn' | 'bad' | 'plain'} tone
 * @param {Child} text
 */
export const badge = (tone, text) => h(`span.badge.${tone}`, {}, text);

/**
 * A bar that is filled to `share`, from 0 to 1.
 * @param {number} share
 * @param {string} [tone]
 */
export function bar(share, tone = 'plain') {
  return h(`span.bar.${tone}`, { 'aria-hidden': 'true' }, h('span', { style: `width: ${(100 * share).toFixed(1)}%` }));
}

/**
 * Figures with their labels.
 * @param {Array<[string, Child]>} pairs
 */
export const facts = (pairs) => h('dl.facts', {}, pairs.map(([label, value]) => h('div', {}, h('dt', {}, label), h('dd', {}, value))));

/**
 * @param {Child} title
 * @param {Child} aside what stands to the right of the title
 * @param {...Child} content
 */
export const card = (title, aside, ...content) => h('section.card', {}, h('div.card-head', {}, h('h2', {}, title), aside), content);
