// A screen is described as a tree of plain objects. render updates only the nodes that differ,
// which preserves focus, selection and scroll position. Data becomes text or the value of an
// attribute, never markup.

const svg = 'http://www.w3.org/2000/svg';
const properties = new Set(['value', 'checked', 'disabled', 'indeterminate', 'selected']);
const shownAttributes = new Set(['title', 'placeholder', 'aria-label', 'data-label']);
const shortEscapes = { '\x07': '\\a', '\b': '\\b', '\t': '\\t', '\n': '\\n', '\v': '\\v', '\f': '\\f', '\r': '\\r' };

// printable escapes control and direction characters as the command does. Otherwise "photo", U+202E,
// "gpj.exe" would read as "photoexe.jpg". The joiners of Persian words and emoji, and the tags of a flag, are kept.
const special = /(\u200c|\u200d|\u{1f3f4}[\u{e0020}-\u{e007f}]+)|[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
const printable = (text) => String(text).replace(special, (c, kept) => {
  if (kept) return c;
  const code = c.codePointAt(0);
  const [prefix, digits] = code < 0x80 ? ['\\x', 2] : code <= 0xffff ? ['\\u', 4] : ['\\U', 8];
  return shortEscapes[c] ?? prefix + code.toString(16).padStart(digits, '0');
});

export const $ = (selector) => document.querySelector(selector);

// h describes an element. A key identifies the element among its siblings. Children that are
// null, false or '' are left out.
export function h(tag, props, ...children) {
  return { tag, props: props ?? {}, children };
}

export function render(parent, children) {
  const wanted = children.flat(Infinity).filter((c) => c != null && c !== false && c !== '');
  const keys = new Set(wanted.map((w) => w.props?.key));
  const known = new Map();
  for (const node of [...parent.childNodes]) {
    const key = node.described?.props.key;
    if (key == null) continue;
    if (keys.has(key)) known.set(key, node);
    else node.remove();
  }
  let at = parent.firstChild;
  for (const w of wanted) {
    const key = w.props?.key;
    const node = (key != null ? known.get(key) : reusable(at, w) && at) || create(parent, w);
    if (node === at) at = at.nextSibling;
    else parent.insertBefore(node, at);
    update(node, w);
  }
  while (at) {
    const next = at.nextSibling;
    at.remove();
    at = next;
  }
}

function reusable(node, w) {
  if (!node) return false;
  return w.tag ? node.described?.tag === w.tag && node.described.props.key == null : node.nodeType === Node.TEXT_NODE;
}

function create(parent, w) {
  if (!w.tag) return document.createTextNode('');
  return w.tag === 'svg' || parent.namespaceURI === svg ? document.createElementNS(svg, w.tag) : document.createElement(w.tag);
}

function update(node, w) {
  if (!w.tag) {
    const text = printable(w);
    if (node.data !== text) node.data = text;
    return;
  }
  const before = node.described?.props ?? {};
  for (const name of Object.keys(before)) if (!(name in w.props)) set(node, name, null);
  render(node, w.children);
  // Children come first, because the value of a select names one of its options.
  for (const [name, value] of Object.entries(w.props)) {
    if (before[name] !== value || name === 'checked') set(node, name, value);
  }
  node.described = w;
}

function set(node, name, value) {
  if (name === 'key') return;
  if (name === 'value' && node === document.activeElement) return; // the user has typed more since
  if (name.startsWith('on')) node[name] = value;
  else if (properties.has(name)) node[name] = value ?? '';
  else if (value == null || value === false) node.removeAttribute(name);
  else if (shownAttributes.has(name)) node.setAttribute(name, printable(value));
  else node.setAttribute(name, value === true ? '' : value);
}
