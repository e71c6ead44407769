// Parts of the rows of Activity that all kinds of work share.

import { h } from '../lib/dom.js';
import { decoded } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { folderOf, placeOf } from '../lib/places.js';
import { bar } from '../lib/widgets.js';

const soft = (text) => h('span', { class: 'soft' }, text);

// remark is a statement, followed by those of its details that are not empty.
export function remark(statement, ...details) {
  const rest = details.filter(Boolean).join('; ');
  return h('span', { title: rest && `${statement}: ${rest}` }, statement, rest && soft(` · ${rest}`));
}

// meter is a bar followed by text. Its value is in percent.
export const meter = (name, percent, text, tone) => [bar(`Progress of ${name}`, percent, 100, tone), text];

// share is "3 of 12 files", with the first number emphasized.
export const share = (part, whole) => [part.toLocaleString(), soft(` of ${whole}`)];

// shortened names a web server by its host, and a local folder by the end of its path, which tells more than its start.
function shortened(place) {
  if (/^https?:\/\//i.test(place)) return place.split('/')[2];
  const names = place.split('/');
  if (place.startsWith('/')) return names.length > 4 ? `…/${names.slice(-3).join('/')}` : place;
  return place.includes('://') ? decoded(place) : place;
}

// end shows the folder of a source or destination, with the whole place as a tooltip.
export function end(endpoint) {
  const place = placeOf(endpoint);
  const folder = folderOf(place);
  return h('bdi', { title: place }, shortened(folder.endsWith('//') ? place : folder));
}

export const route = (from, to) => h('div', { class: 'ends' }, from, icon('to', 's', 'to'), to);

// remedy is a link to the screen on which the user can solve a problem.
export const remedy = (text, href, label) => h('a', { key: text, class: 'btn', href, 'aria-label': label }, text);

const unreadableCodes = ['internal.quarantined', 'store.corrupt'];
export const isSetAside = (error) => unreadableCodes.includes(error?.code);
