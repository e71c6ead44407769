// The list of syncs.

import { call } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { schedule } from '../lib/format.js';
import { address, empty, link, pager, table, when } from '../lib/widgets.js';
import { active, mainButton, progress, result, schedulePaused, statusBadge, why } from './describe.js';

const pollInterval = 2000; // ms

export const title = () => 'Syncs';

export async function run(page) {
  page.list = await call('SyncService/ListSyncs', { pageToken: page.params.get('pageToken') ?? '' }, page.signal);
  page.ready();
  await page.sleep(pollInterval);
}

export function view(page) {
  const { syncs, nextPageToken } = page.list;
  return [
    h('h1', {}, 'Syncs'),
    syncs.length > 0 ? table({ label: 'Syncs', kind: 'syncs', columns: columns(page), items: syncs, key: (sync) => sync.name })
      : empty('There are no syncs yet. Create one with ', h('code', {}, 'godwit sync create NAME SRC DST'), '.'),
    pager('syncs', page.params, nextPageToken),
  ];
}

const place = (preposition, { url }) => h('small', { title: url }, `${preposition} ${url}`);

const columns = (page) => [
  ['Name', 'name', ({ name, template }) => [link(address('syncs', name), name), place('from', template.source), place('to', template.destination)]],
  ['Status', 'status', (sync) => [statusBadge(sync), h('small', {}, why(sync))]],
  ['Files', 'progress', (sync) => (active(sync) ? progress(sync) : result(sync))],
  ['Last run', 'time labeled', (sync) => when(sync.runTime)],
  ['Next run', 'time labeled', (sync) => (schedulePaused(sync) ? 'paused' : [when(sync.nextRunTime), ' ', h('small', {}, schedule(sync))])],
  ['Action', 'action', (sync) => (sync.status === 'NEEDS_APPROVAL'
    ? h('a', { href: address('syncs', sync.name), 'aria-label': `Review the deletions of ${sync.name}` }, 'Review') : mainButton(page, sync))],
];
