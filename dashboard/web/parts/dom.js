// Creates and updates elements. Strings always become text, never markup.

const SVG_TAGS = new Set(['svg', 'g', 'circle', 'path', 'text', 'title']);

/** @type {(content: Content, nodes: Node[]) => Node[]} */
function collect(content, nodes) {
  if (Array.isArray(content)) for (const part of content) collect(part, nodes);
  else if (content) nodes.push(typeof content === 'string' ? new Text(content) : content);
  return nodes;
}

/**
 * @template {string} Selector
 * @param {Selector} selector A tag with its classes, such as `p.note`.
 * @param {Attributes} attributes A value that is a function becomes a listener for the event named by its key.
 * @param {Content[]} content
 */
export function el(selector, attributes = {}, ...content) {
  const [tag, ...classes] = selector.split('.').filter(Boolean);
  const namespace = `http://www.w3.org/${SVG_TAGS.has(tag) ? '2000/svg' : '1999/xhtml'}`;
  const element = /** @type {ElementOf<Selector>} */ (document.createElementNS(namespace, tag));
  if (classes.length) element.setAttribute('class', classes.join(' '));
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name, value);
    else if (value || value === 0) element.setAttribute(name, `${value}`);
  }
  element.append(...collect(content, []));
  return element;
}

/** @type {(parent: Element, ...content: Content[]) => void} */
export const replace = (parent, ...content) => parent.replaceChildren(...collect(content, []));

/**
 * Like `replace`, but writes only what has changed, so that focus and selection are preserved. Reused elements also
 * keep their old event listeners.
 * @type {typeof replace}
 */
export function patch(parent, ...content) {
  const [before, after] = [[...parent.childNodes], collect(content, [])];
  before.slice(after.length).forEach(node => node.remove());
  after.forEach((node, at) => {
    const old = before[at];
    if (!old) parent.append(node);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (!old.isEqualNode(node)) update(old, node);
  });
}

/** @type {(old: Node, node: Node) => void} */
function update(old, node) {
  old.nodeValue = node.nodeValue;
  if (!(old instanceof Element && node instanceof Element)) return;
  for (const name of new Set([...old.getAttributeNames(), ...node.getAttributeNames()])) {
    const value = node.getAttribute(name);
    if (value === null) old.removeAttribute(name);
    else if (value !== old.getAttribute(name)) old.setAttribute(name, value);
  }
  patch(old, ...node.childNodes);
}
