// Two folders side by side. The parameters from and to of the address are their places.

import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { knownPlaces } from '../lib/places.js';
import { may, need } from '../lib/session.js';
import { address } from '../lib/widgets.js';
import { destination, refuseSecret, source } from './pane.js';
import { verbs } from './request.js';

export const title = () => 'Files';

export async function run(page) {
  need('PlaceService/ListEntries', 'list files');
  page.places = await knownPlaces(page.signal);
  const loading = [source.load(page), destination.load(page)];
  page.ready();
  await Promise.all(loading);
  await page.sleep();
}

export function view(page) {
  const writes = may('SyncService/CreateSync');
  return [
    h('div', { class: 'heading' }, h('h1', {}, 'Files'),
      h('a', { href: address('files', null, { from: destination.place, to: source.place }) }, 'Swap sides')),
    h('div', { class: 'panes' }, source.view(page, writes), destination.view(page, false)),
    writes && actions(page),
  ];
}

function actions(page) {
  const chosen = source.place && destination.place;
  const items = [...source.selected];
  const open = (verb) => {
    const [from, to] = [source.typed, destination.typed];
    if (refuseSecret(page, from) || refuseSecret(page, to)) return;
    if (!from || !to) page.say('Choose a source and a destination.', true);
    else if (from !== source.place && items.length > 0) page.say('The selected items are in another folder. Open the source first.', true);
    else location.assign(address('files', verb, [['from', from], ['to', to], ...items.map((path) => ['item', path])]));
  };
  const subject = items.length > 0 ? `${count(items.length, 'item')} selected` : 'Everything in the source';
  return h('div', { class: 'bulk' },
    Object.entries(verbs).map(([verb, { label }]) => h('button', { class: 'primary', onclick: () => open(verb) }, `${label} …`)),
    h('span', {}, chosen ? subject : 'Choose a source and a destination.'));
}
