// The list of warm sets.

import { explain } from '../lib/advice.js';
import { call } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { schedule, tally } from '../lib/format.js';
import { address, empty, link, pager, table, when } from '../lib/widgets.js';
import { runButton, statusBadge } from './describe.js';

const pollInterval = 2000; // ms

export const title = () => 'Warm sets';

export async function run(page) {
  page.list = await call('WarmService/ListWarmSets', { pageToken: page.params.get('pageToken') ?? '' }, page.signal);
  page.ready();
  await page.sleep(pollInterval);
}

export function view(page) {
  const { warmSets, nextPageToken } = page.list;
  return [
    h('h1', {}, 'Warm sets'),
    h('p', {}, 'A warm set downloads a list of URLs on a schedule.'),
    warmSets.length > 0 ? table({ label: 'Warm sets', kind: 'warm', columns: columns(page), items: warmSets, key: (set) => set.name })
      : empty('There are no warm sets yet. Create one with ', h('code', {}, 'godwit warm create NAME --manifest URL --to DEST'), '.'),
    pager('warm', page.params, nextPageToken),
  ];
}

const columns = (page) => [
  ['Name', 'name', (set) => [link(address('warm', set.name), set.name), h('small', {}, `to ${set.download.destination.url}`)]],
  ['Status', 'status', (set) => [statusBadge(set), h('small', {}, set.error && explain(set.error))]],
  ['Files', 'progress', (set) => tally(set.counts)],
  ['Last run', 'time labeled', (set) => when(set.runTime)],
  ['Next run', 'time labeled', (set) => [when(set.nextRunTime), ' ', h('small', {}, schedule(set))]],
  ['Action', 'action', (set) => runButton(page, set)],
];
