// Two folders side by side. The parameters from and to of the address are their places. With a verb as its ID,
// the address opens the dialog New for them, and for the paths in its parameters item.

import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { loadModule } from '../lib/page.js';
import { asFolder, knownPlaces } from '../lib/places.js';
import { may, need } from '../lib/session.js';
import { address } from '../lib/widgets.js';
import { destination, refuseSecret, source } from './pane.js';
import { verbs } from './request.js';

const create = 'SyncService/CreateSync';

export const title = () => 'Files';

export async function run(page) {
  need('PlaceService/ListEntries', 'list files');
  page.places = await knownPlaces(page.signal);
  const loading = [source.load(page), destination.load(page)];
  page.ready();
  if (Object.hasOwn(verbs, page.id)) followAddress(page);
  await Promise.all(loading);
  await page.sleep();
}

// followAddress opens the dialog once, and not again after a reload or Back.
function followAddress(page) {
  need(create, 'copy files');
  const { id: verb, params } = page;
  const [from, to] = ['from', 'to'].map((side) => asFolder(params.get(side) ?? ''));
  page.id = undefined;
  history.replaceState(null, '', address('files', null, { from, to }));
  showNew(page, { verb, from, to, items: params.getAll('item') });
}

const showNew = (page, { from, to, ...preset }) => page.attempt('New', async () => {
  const { openNew } = await loadModule('./new/dialog.js');
  await openNew(page, { ...preset, from: from || undefined, to: to || undefined, started: () => source.selected.clear() });
});

export function view(page) {
  const writes = may(create);
  return [
    h('div', { class: 'heading' }, h('h1', {}, 'Files'),
      h('a', { class: 'btn', href: address('files', null, { from: destination.place, to: source.place }) }, 'Swap sides')),
    h('div', { class: 'panes' }, source.view(page, writes), destination.view(page, false)),
    writes && actions(page),
  ];
}

function actions(page) {
  const items = [...source.selected];
  const open = (verb) => {
    const [from, to] = [source.typed, destination.typed];
    if (refuseSecret(page, from) || refuseSecret(page, to)) return;
    if (!from) page.say('Open the source first.', true);
    else if (from !== source.place && items.length > 0) page.say('The selected items are in another folder. Open the source first.', true);
    else showNew(page, { verb, from, to, items });
  };
  const everything = source.filtered ? 'Everything in the source, including filtered items' : 'Everything in the source';
  const subject = items.length > 0 ? `${count(items.length, 'item')} selected` : everything;
  return h('div', { class: 'bulk card launch' },
    Object.entries(verbs).map(([verb, { label }]) => h('button', { class: verb === 'copy' && 'primary', onclick: () => open(verb) }, `${label} …`)),
    h('span', { class: 'soft' }, source.place ? subject : 'Open a source and a destination.'));
}
