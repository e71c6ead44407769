// The icons of the page, as strokes on a grid of 16 by 16.

import { h } from './dom.js';

const ring = 'M1.75 8a6.25 6.25 0 1 0 12.5 0a6.25 6.25 0 1 0-12.5 0';
const path = (d, props) => h('path', { d, ...props });

const shapes = {
  bad: [path(ring), path('m5.9 5.9 4.2 4.2m0-4.2-4.2 4.2')],
  bolt: path('M9 1.5 3 9h4.5L7 14.5 13 7H8.5z'),
  clock: [path(ring), path('M8 4.8V8l2.2 1.4')],
  copy: [h('rect', { x: 5.5, y: 5.5, width: 8, height: 8, rx: 1.5 }), path('M2.5 10.5v-8h8')],
  down: path('m4 6 4 4 4-4'),
  edit: path('m2.5 13.5.75-3.25 8-8 2.5 2.5-8 8zM9.75 3.75l2.5 2.5'),
  file: path('M3.5 1.75h5.5l3.5 3.5v9h-9zM9 1.75v3.5h3.5'),
  filter: path('M2.5 4h11M4.5 8h7M6.5 12h3'),
  folder: path('M1.75 3.5h4.5l1.5 1.75h6.5v7.5H1.75z'),
  globe: [path(ring), path('M2 8h12M8 1.75c-3.5 4-3.5 8.5 0 12.5 3.5-4 3.5-8.5 0-12.5')],
  hop: path('M2 12c1-8 9.5-8 11.5-1.5M14.5 6.5l-.8 4.3-4.2-1.2'),
  nodes: [2.5, 9].map((y) => h('rect', { x: 2, y, width: 12, height: 4.5, rx: 1.2 })),
  ok: [path(ring), path('m5.4 8.2 1.8 1.8 3.4-3.8')],
  pause: path('M5.75 4v8m4.5-8v8'),
  play: path('M5 3.5v9L12.5 8z'),
  plus: path('M8 3v10M3 8h10'),
  pulse: path('M1.5 8h3l2-5 3 10 2-5h3'),
  run: [path(ring), path('M8 4.2a3.8 3.8 0 1 1-3.3 5.7L8 8z', { fill: 'currentColor', stroke: 'none' })],
  save: path('M8 2.5v7.5M5 7.5l3 3 3-3M3 13.5h10'),
  search: [h('circle', { cx: 7, cy: 7, r: 4.5 }), path('m10.5 10.5 3.5 3.5')],
  shield: path('M8 1.75 13.5 4c0 5-1.8 8.3-5.5 10.25C4.3 12.3 2.5 9 2.5 4z'),
  to: path('M2.5 8h11m-4-4 4 4-4 4'),
  trash: path('M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.6 9h6.8l.6-9'),
  up: path('M8 13.5v-11m-4 4 4-4 4 4'),
  wait: path(ring, { 'stroke-dasharray': '1.6 3.3' }),
  warn: path('M8 2 14.5 13.5h-13zM8 6.5v3m0 2v.01'),
  x: path('m4 4 8 8m0-8-8 8'),
};

// icon draws a shape. The class "s" makes it small, and a tone such as "warn" colors it.
// Screen readers skip an icon without a label.
export function icon(name, classes = '', label = '') {
  const meaning = label ? { role: 'img', 'aria-label': label } : { 'aria-hidden': 'true' };
  return h('svg', { class: `i ${classes}`, viewBox: '0 0 16 16', ...meaning }, shapes[name]);
}

const body = 'M.5 12.2c4 .2 6.5-2.9 11-2.9 2.3 0 4.2.3 4.5-1.6l.3-3.2a2.5 2.5 0 0 1 4.8-.7l8.7 1.6v.6l-8.8-.3'
  + 'c-.9.5-1.3 1.2-1.1 2.8.9 5.4-2.4 9.2-7.6 9.2-4.7 0-7.3-3.3-11.8-5.5z';
const legs = 'M11 17l-.8 4 .5 4.5M13.8 17l.7 4-.2 4.5';

export const bird = h('svg', { class: 'bird', viewBox: '0 0 30 26', 'aria-hidden': 'true' },
  path(body, { fill: 'currentColor' }),
  path(legs, { fill: 'none', stroke: 'currentColor', 'stroke-width': 1.1, 'stroke-linecap': 'round' }));
