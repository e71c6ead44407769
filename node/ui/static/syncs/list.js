// The list of syncs, or of copies and moves. The parameters show and search of the address select among them.

import { h } from '../lib/dom.js';
import { decoded, schedule } from '../lib/format.js';
import { may } from '../lib/session.js';
import { address, chip, empty, pager, searchBox, table, when } from '../lib/widgets.js';
import { active, listSyncs, mainButton, needsAttention, pollDelay, progress, result, schedulePaused, selection, statusBadge, why } from './describe.js';
import { sectionOf, syncAddress, syncLink, titleOf } from './title.js';

const pageSize = 100;
const pollInterval = 2000; // ms

const byStatus = [
  { show: 'active', label: 'In progress', selects: active },
  { show: 'attention', label: 'Needs attention', selects: needsAttention },
];
const lists = {
  syncs: {
    heading: 'Syncs', create: 'New sync', none: 'There are no syncs yet.',
    views: [{ show: '', label: 'Named', selects: (sync) => !sync.oneOff }, { show: 'once', label: 'One-off', selects: (sync) => sync.oneOff }, ...byStatus],
  },
  copies: {
    heading: 'Copies and moves', create: 'New copy or move', none: 'There are no copies or moves yet.',
    views: [{ show: '', label: 'All', selects: () => true }, ...byStatus],
  },
};

export const title = (page) => lists[page.section].heading;

export async function run(page) {
  const all = await listSyncs(page.signal);
  page.syncs = all.filter((sync) => sectionOf(sync) === page.section);
  if (page.section === 'copies') page.syncs.sort((a, b) => new Date(b.createTime) - new Date(a.createTime));
  page.ready();
  await page.sleep(pollDelay(pollInterval, all));
}

export function view(page) {
  const { params, section, syncs } = page;
  const { heading, create, none, views } = lists[section];
  const search = params.get('search') ?? '';
  const current = views.find(({ show }) => show === params.get('show')) ?? views[0];
  const matches = (sync) => searchText(sync).includes(search.toLowerCase());
  const found = syncs.filter(matches);
  const first = Math.max(0, syncs.findIndex(({ name }) => name === params.get('pageToken')));
  const rest = syncs.slice(first).filter(matches).filter(current.selects);
  return [
    h('div', { class: 'heading' }, h('h1', {}, heading), may('SyncService/CreateSync') && h('a', { href: '#/files' }, create)),
    h('nav', { class: 'filters', 'aria-label': `Kinds of ${section}` }, views.map(({ show, label, selects }) => (
      chip(label, found.filter(selects).length, address(section, null, { show, search }), show === current.show)))),
    h('div', { class: 'tools' }, searchBox(page, 'Search in names and places', (text) => address(section, null, { show: current.show, search: text }))),
    rest.length > 0 ? syncTable(page, rest) : empty(syncs.length > 0 ? 'Nothing matches.' : none),
    pager(section, params, rest[pageSize]?.name),
  ];
}

const syncTable = (page, syncs) => table({ label: title(page), kind: 'syncs', columns: columns(page).filter(Boolean), items: syncs.slice(0, pageSize), key: (sync) => sync.name });

// A sync whose record cannot be read has no template.
function searchText(sync) {
  const { name, template } = sync;
  const ends = template ? [template.source, template.destination] : [];
  return [name, titleOf(sync), ...ends.flatMap(({ url, remote }) => [url, decoded(url), remote])].join('\n').toLowerCase();
}

const place = (preposition, { url }) => h('small', { title: url }, `${preposition} ${url}`);
const scope = (sync) => [place('from', sync.template.source), place('to', sync.template.destination), selection(sync) && h('small', {}, selection(sync))];

const columns = (page) => [
  ['Name', 'name', (sync) => [syncLink(sync), sync.template && scope(sync)]],
  ['Status', 'status', (sync) => [statusBadge(sync), h('small', {}, why(sync))]],
  ['Files', 'progress', (sync) => (active(sync) ? progress(sync) : result(sync))],
  ['Last run', 'time labeled', (sync) => when(sync.runTime)],
  page.section === 'syncs' && ['Next run', 'time labeled', (sync) => (schedulePaused(sync) ? 'paused' : [when(sync.nextRunTime), ' ', h('small', {}, schedule(sync))])],
  ['Action', 'action', (sync) => (sync.status === 'NEEDS_APPROVAL'
    ? h('a', { href: syncAddress(sync), 'aria-label': `Review the deletions of ${sync.name}` }, 'Review') : mainButton(page, sync))],
];
