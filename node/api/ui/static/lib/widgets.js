// Elements that several screens use.

import { ask } from './dialog.js';
import { h } from './dom.js';
import { moment, relative } from './format.js';
import { icon } from './icons.js';
import { may } from './session.js';

// address is that of a section, or of one item in it.
export function address(section, id, params = {}) {
  const query = new URLSearchParams([...new URLSearchParams(params)].filter(([, value]) => value));
  return `#/${section}${id ? `/${encodeURIComponent(id)}` : ''}${query.size > 0 ? `?${query}` : ''}`;
}

export const link = (href, text) => h('a', { href }, h('bdi', {}, text));

// pathView shows a place, whose lines end after a slash. A name that is longer than a line breaks at its punctuation.
export function pathView(place) {
  const nameView = (name) => h('span', {}, name.split(/(?=\.)|(?<=_)/).map((part, i) => [i > 0 && h('wbr'), part]));
  return place && h('bdi', { class: 'path' }, place.split(/(?<=\/)(?!\/)/).map(nameView));
}

// ignoreDoubleClick drops a second click, which may hit something that the first one has brought up.
export function ignoreDoubleClick(event) {
  if (event.detail > 1) event.preventDefault();
}

// Each tone of a status has a shape and a color.
const tones = {
  running: ['run', 'run'],
  completed: ['ok', 'ok'],
  failed: ['bad', 'bad'],
  attention: ['warn', 'warn'],
  paused: ['pause', 'soft'],
  scheduled: ['clock', 'soft'],
  canceled: ['x', 'soft'],
  idle: ['wait', 'soft'],
};
const lookOf = (tone) => tones[tone] ?? tones.idle;

// badge shows a status with its text, and statusIcon without.
export function badge(tone, text) {
  const [shape, color] = lookOf(tone);
  return h('span', { class: `badge tag ${color}` }, icon(shape, 's'), text);
}

export const statusIcon = (tone, label) => icon(...lookOf(tone), label);

export const bar = (label, value, max, tone) => h('progress', { class: tone, max: max || 1, value, 'aria-label': label });

// withUnit shows the unit of a text such as "38.4 GiB" in gray.
export const withUnit = (text) => text.split(' ').map((word) => (/^\d/.test(word) ? `${word} ` : h('small', { class: 'unit' }, `${word} `)));

// figure is one large value. Its tone colors it.
export const figure = (label, value, { tone, note } = {}) => h('dl', { class: 'figure' },
  h('dt', {}, label),
  h('dd', { class: `big ${tone || ''}` }, value),
  note && h('dd', {}, h('small', { title: note }, note)));

// when shows a time relative to now, with the exact time as a tooltip.
export const when = (time) => time && h('time', { title: moment(time) }, relative(time));

export const empty = (...content) => h('p', { class: 'empty' }, content);

// chip is a filter with the number of items that it selects.
export const chip = (text, n, href, current) => h('a', { key: text, href, 'aria-current': current ? 'true' : null }, `${text} `, h('b', {}, n.toLocaleString()));

// facts lists labels with their values, and leaves out empty values.
export const facts = (entries) => h('dl', { class: 'facts' }, entries.filter(([, value]) => value)
  .map(([label, value]) => h('div', {}, h('dt', {}, label), h('dd', {}, value))));

// table has a row for each item. A column is [heading, classes, cell(item)]. The class "name" marks
// the row header. Narrow windows have no headings; there, cells of the class "labeled" show theirs.
export function table({ label, kind, columns, items, key }) {
  const heading = ([content, classes]) => (typeof content === 'string'
    ? h('th', { scope: 'col', class: classes }, content) : h('td', { class: classes }, content));
  const cell = (item, [content, classes, describe]) => {
    const names = classes.split(' ');
    const isHeader = names.includes('name');
    return h(isHeader ? 'th' : 'td', { scope: isHeader && 'row', class: classes, 'data-label': names.includes('labeled') && content }, describe(item));
  };
  return h('table', { class: kind },
    h('caption', { class: 'unseen' }, label),
    h('thead', {}, h('tr', {}, columns.map(heading))),
    h('tbody', {}, items.map((item) => h('tr', { key: key?.(item) }, columns.map((column) => cell(item, column))))));
}

const searchDelay = 300; // ms after the last key

let pendingSearch;
let searchTimer;

// finishSearch opens the address of a search that is being typed, and has changed the screen when it returns.
export function finishSearch() {
  const before = location.hash;
  clearTimeout(searchTimer);
  pendingSearch?.();
  pendingSearch = undefined;
  if (location.hash !== before) dispatchEvent(new Event('hashchange'));
}

// searchBox opens the address that addressOf returns for its text.
export function searchBox(page, label, addressOf) {
  const oninput = ({ target }) => {
    pendingSearch = () => target.isConnected && history.replaceState(null, '', addressOf(target.value.trim()));
    clearTimeout(searchTimer);
    searchTimer = setTimeout(finishSearch, searchDelay);
  };
  return h('input', { key: 'search', type: 'search', name: 'search', 'aria-label': label, placeholder: label, value: page.params.get('search') ?? '', oninput });
}

// actionButton calls a method of the API, and is absent if the caller's role forbids that.
// confirm holds the options of a dialog that asks first. done is called after success.
export function actionButton(page, { text, subject, method, request, confirm, done }) {
  const label = `${text} ${subject}`;
  const onclick = async () => {
    if (confirm && !await ask({ title: `${label}?`, action: text, danger: true, ...confirm })) return;
    if (await page.act(label, method, request)) done?.();
  };
  return may(method) && h('button', { key: text, class: confirm && 'danger', 'aria-label': label, onclick }, text);
}

// attemptButton runs an action of several steps, which gets the label of the button, and reports its failure.
export function attemptButton(page, text, subject, action, content = text) {
  const label = `${text} ${subject}`;
  return h('button', { key: text, 'aria-label': label, onclick: () => page.attempt(label, () => action(label)) }, content);
}
