// The parts of a screen that shows one piece of work, or the cluster.

import { h } from './dom.js';
import { clockText, dayText, isToday, labelTexts } from './format.js';
import { icon } from './icons.js';
import { address, bar, link, pathView, withUnit } from './widgets.js';

const maxSegments = 48; // in a meter

// head names the work. route is [kind, from, to].
export function head({ name, tags, route: [kind, from, to], buttons }) {
  const crumb = h('a', { class: 'crumb', href: '#/activity', 'aria-label': 'Back to Activity' }, 'Activity /');
  const origin = from ? [pathView(from), ' ', icon('to', 's', 'to')] : 'to';
  const ends = to && [' · ', origin, ' ', pathView(to)];
  return h('div', { key: 'head', class: 'head' },
    h('div', {},
      h('div', { class: 'row' }, crumb, h('h1', {}, h('bdi', {}, name)), tags),
      h('p', { class: 'soft' }, kind, ends)),
    h('p', { class: 'buttons' }, buttons));
}

export const split = (main, side) => h('div', { key: 'split', class: 'split' },
  h('div', { class: 'stack' }, main),
  h('div', { class: 'stack' }, side));

// card has text and lists, and panel has tables and charts, which reach to its edges.
export const card = (title, ...content) => h('section', { key: title, class: 'card pad note' }, h('h2', {}, title), content);

export const panel = ({ kind, title, beside }, ...content) => h('section', { key: kind, class: `card ${kind}` },
  h('header', { class: 'title' }, h('h2', {}, title), beside),
  content);

// figures shows large values. Each entry is [label, value, remark], and is left out without a value.
export const figures = (entries) => h('dl', { class: 'figures' }, entries.filter(([, value]) => value).map(([label, value, remark]) => (
  h('div', { class: 'figure' }, h('dt', {}, label), h('dd', { class: 'big' }, withUnit(value), remark && h('small', {}, remark))))));

// remarks shows the sentences of the server, which begin in lower case.
export const remarks = (sentences, tone) => h('ul', { class: `reasons ${tone || ''}` }, sentences.filter(Boolean).map((text) => h('li', {}, text)));

export const steps = (...items) => h('ol', { class: 'steps' }, items);
export const step = (mark, title, ...notes) => h('li', {}, mark, h('b', {}, title), notes.map((note) => note && h('small', {}, note)));

// meter has a segment for each of a few things, and is a plain bar for many.
export function meter(label, value, max) {
  if (max > maxSegments || max === 0) return bar(label, value, max);
  const segment = (_, i) => h('rect', { class: i < value ? 'fill c-run' : 'fill c-track', x: i, y: -1, width: 1, height: 3 });
  const shape = { class: 'segments', viewBox: `0 0 ${max} 1`, preserveAspectRatio: 'none' };
  return h('svg', { ...shape, role: 'img', 'aria-label': `${label}: ${value} of ${max}` }, Array.from({ length: max }, segment));
}

// dateText is "today at 02:00" or "11 Nov at 02:00".
export const dateText = (time) => `${isToday(time) ? 'today' : dayText(time)} at ${clockText(time)}`;

// timeText leaves out the day if that is today.
export const timeText = (time) => (isToday(time) ? clockText(time) : `${dayText(time)}, ${clockText(time)}`);

// labelLinks shows labels as links to Activity. paramsOf returns the parameters that select a label.
export function labelLinks(labels, paramsOf) {
  const links = labelTexts(labels).map((text, i) => [i > 0 && ', ', link(address('activity', null, paramsOf(text)), text)]);
  return links.length > 0 && links;
}
