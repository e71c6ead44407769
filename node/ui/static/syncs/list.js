// The list of syncs. The parameters show and search of the address select among them.

import { h } from '../lib/dom.js';
import { decoded, schedule } from '../lib/format.js';
import { may } from '../lib/session.js';
import { address, chip, empty, link, pager, searchBox, table, when } from '../lib/widgets.js';
import { active, listSyncs, mainButton, needsAttention, pollDelay, progress, result, schedulePaused, selection, statusBadge, why } from './describe.js';

const pageSize = 100;
const pollInterval = 2000; // ms

const views = [
  { show: '', label: 'Named', selects: (sync) => !sync.oneOff },
  { show: 'once', label: 'One-off', selects: (sync) => sync.oneOff },
  { show: 'active', label: 'In progress', selects: active },
  { show: 'attention', label: 'Needs attention', selects: needsAttention },
];

export const title = () => 'Syncs';

export async function run(page) {
  page.syncs = await listSyncs(page.signal);
  page.ready();
  await page.sleep(pollDelay(pollInterval, page.syncs));
}

export function view(page) {
  const { params, syncs } = page;
  const search = params.get('search') ?? '';
  const current = views.find(({ show }) => show === params.get('show')) ?? views[0];
  const found = syncs.filter((sync) => searchText(sync).includes(search.toLowerCase()));
  const rest = found.filter(current.selects).filter(({ name }) => name >= (params.get('pageToken') ?? ''));
  return [
    h('div', { class: 'heading' }, h('h1', {}, 'Syncs'), may('SyncService/CreateSync') && h('a', { href: '#/files' }, 'New sync')),
    h('nav', { class: 'filters', 'aria-label': 'Kinds of syncs' }, views.map(({ show, label, selects }) => (
      chip(label, found.filter(selects).length, address('syncs', null, { show, search }), show === current.show)))),
    h('div', { class: 'tools' }, searchBox(page, 'Search in names and places', (text) => address('syncs', null, { show: current.show, search: text }))),
    rest.length > 0 ? syncTable(page, rest) : empty(syncs.length > 0 ? 'Nothing matches.' : 'There are no syncs yet.'),
    pager('syncs', params, rest[pageSize]?.name),
  ];
}

const syncTable = (page, syncs) => table({ label: 'Syncs', kind: 'syncs', columns: columns(page), items: syncs.slice(0, pageSize), key: (sync) => sync.name });

// A sync whose record cannot be read has no template.
function searchText({ name, template }) {
  const ends = template ? [template.source, template.destination] : [];
  return [name, ...ends.flatMap(({ url, remote }) => [url, decoded(url), remote])].join('\n').toLowerCase();
}

const place = (preposition, { url }) => h('small', { title: url }, `${preposition} ${url}`);
const scope = (sync) => [place('from', sync.template.source), place('to', sync.template.destination), selection(sync) && h('small', {}, selection(sync))];

const columns = (page) => [
  ['Name', 'name', (sync) => [link(address('syncs', sync.name), sync.name), sync.template && scope(sync)]],
  ['Status', 'status', (sync) => [statusBadge(sync), h('small', {}, why(sync))]],
  ['Files', 'progress', (sync) => (active(sync) ? progress(sync) : result(sync))],
  ['Last run', 'time labeled', (sync) => when(sync.runTime)],
  ['Next run', 'time labeled', (sync) => (schedulePaused(sync) ? 'paused' : [when(sync.nextRunTime), ' ', h('small', {}, schedule(sync))])],
  ['Action', 'action', (sync) => (sync.status === 'NEEDS_APPROVAL'
    ? h('a', { href: address('syncs', sync.name), 'aria-label': `Review the deletions of ${sync.name}` }, 'Review') : mainButton(page, sync))],
];
