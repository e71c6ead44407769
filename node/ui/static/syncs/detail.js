// One sync: the progress or the result of its last run, its earlier runs, and its settings.

import { call } from '../lib/api.js';
import { $, h } from '../lib/dom.js';
import { bytes, count, duration, lower, moment, schedule, secondsBetween, speed, tally } from '../lib/format.js';
import { observe, rate } from '../lib/rate.js';
import { badge, facts, table, when } from '../lib/widgets.js';
import { active, mainButton, preview, progress, result, retryButton, schedulePaused, selection, statusBadge, syncButton, why } from './describe.js';
import { editButton } from './edit.js';
import { ifExistsField } from './options.js';
import { approval, failures, loadReport, outcomes, runAddress } from './report.js';
import { isCopy, sectionOf, syncAddress, titleOf } from './title.js';

// In ms. After a run with failures, each poll makes the node read a part of the report.
const activePollInterval = 500;
const idlePollInterval = 5000;

const deleteModes = { OWN: 'files that this sync has written or adopted', ALL: 'all files that the source does not have' };

export const title = (page) => titleOf(page.sync);

export async function run(page) {
  const sync = await call('SyncService/GetSync', { name: page.id }, page.signal);
  if (sectionOf(sync) !== page.section) location.replace(syncAddress(sync, page.params));
  page.sync = Object.assign(sync, { id: `sync/${sync.name}/${sync.run}` }); // the key of its speed samples
  observe(sync);
  page.ready();
  await loadReport(page);
  page.draw();
  if (page.params.has('run') && !page.scrolled) $('.outcomes')?.scrollIntoView({ block: 'nearest' });
  page.scrolled = true;
  await page.sleep([sync, preview(sync)].some((r) => r?.status === 'RUNNING') ? activePollInterval : idlePollInterval);
}

export function view(page) {
  const { sync } = page;
  return [
    h('p', {}, h('a', { href: `#/${page.section}` }, isCopy(sync) ? 'All copies and moves' : 'All syncs')),
    h('h1', {}, h('bdi', {}, titleOf(sync))),
    h('p', {}, h('bdi', {}, sync.template.source.url), ' → ', h('bdi', {}, sync.template.destination.url), selection(sync) && ` (${selection(sync)})`),
    h('p', { class: 'summary' }, statusBadge(sync), ' ', why(sync)),
    h('ul', { class: 'reasons attention' }, sync.warnings.map((warning) => h('li', {}, warning))),
    h('p', { class: 'buttons' }, buttons(page, sync)),
    active(sync) && h('div', { key: 'progress', class: 'run' }, progress(sync)),
    figures(sync), approval(page), failures(page), outcomes(page),
    sync.runs.length > 0 && h('section', { key: 'runs' },
      h('h2', {}, 'Runs'), table({ label: 'Runs', kind: 'runs', columns: runColumns(sync), items: sync.runs, key: (r) => r.run })),
    h('h2', {}, 'Settings'), settings(sync),
  ];
}

function buttons(page, sync) {
  const idle = !active(sync) && !sync.paused;
  return [
    retryButton(page, sync),
    mainButton(page, sync),
    editButton(page, sync),
    sync.status !== 'RUNNING' && syncButton(page, sync, 'Dry run', 'Run', { request: { dryRun: true } }),
    idle && sync.nextRunTime && syncButton(page, sync, 'Pause', 'Pause'),
    active(sync) && syncButton(page, sync, 'Cancel', 'Cancel', {
      confirm: { title: `Cancel run ${sync.run} of ${titleOf(sync)}?`, action: 'Cancel the run', text: 'Copied files are kept, and the next run does not copy them again.' },
    }),
    syncButton(page, sync, isCopy(sync) ? 'Remove from the list' : 'Delete sync', 'Delete', {
      confirm: { text: 'This deletes its settings, its index and its reports. No file is deleted.' },
      done: () => location.assign(`#/${page.section}`),
    }),
  ];
}

function figures(sync) {
  const current = rate(sync);
  const { bytesTotal, bytesDone, listing } = sync.progress ?? {};
  return facts([
    ['So far', active(sync) && tally(sync.counts)],
    ['Current file', sync.progress?.currentFile],
    ['Speed', current !== undefined && speed(current)],
    ['Time left', current >= 1 && !listing && duration((bytesTotal - bytesDone) / current)],
    ['Not listed', sync.unlistedFolders > 0 && count(sync.unlistedFolders, 'folder')],
    ['Index', sync.indexLost && 'partly lost; the run compared those files as a first run does'],
    ['Last success', when(sync.successTime)],
    ['Next run', schedulePaused(sync) ? 'paused' : when(sync.nextRunTime)],
  ]);
}

const runColumns = (sync) => [
  ['Run', 'name number', (r) => (r.hasReport ? h('a', { href: runAddress(sync, r), 'aria-label': `Files of run #${r.run}` }, `#${r.run}`) : `#${r.run}`)],
  ['Status', 'status', (r) => [r.status === 'NEEDS_APPROVAL' && r.run < sync.run ? badge('idle', 'Not approved') : statusBadge(r), h('small', {}, why(r))]],
  ['Started', 'number labeled', (r) => moment(r.runTime)],
  ['Duration', 'number labeled', (r) => duration(secondsBetween(r.runTime, r.finishTime ?? Date.now()))],
  ['Files', '', result],
  ['Copied', 'number labeled', (r) => !r.dryRun && bytes(r.bytesCopied)],
];

function settings(sync) {
  const { filter, template } = sync;
  const size = (limit) => Number(limit) > 0 && bytes(limit);
  const span = (limit) => limit && duration(parseFloat(limit));
  return facts([
    ['ID', isCopy(sync) && sync.name], ['Schedule', !isCopy(sync) && schedule(sync)],
    ['A different file', new Map(ifExistsField.options).get(sync.ifExists)?.toLowerCase()],
    ['Compare', lower(sync.compare)], ['Dry runs', sync.onlyDryRuns && 'all runs; nothing is copied'],
    ['Delete', deleteModes[sync.delete] ?? 'nothing'], ['Deletion limit', sync.maxDelete], ['Backup folder', sync.backupDir],
    ['Backup suffix', sync.backupSuffix], ['Excluded files', sync.deleteExcluded && 'deleted'], ['After errors', sync.ignoreErrors && 'deletions proceed'],
    ['Source files', sync.archiveDir ? `moved to ${sync.archiveDir}` : sync.removeSource && 'removed after the copy'],
    ['Newer files', sync.update && 'kept'], ['Empty folders', sync.emptyDirs && 'created'],
    ['Include', !filter.include.includes('**') && filter.include.join(', ')], ['Exclude', filter.exclude.join(', ')],
    ['Minimum size', size(filter.minSize)], ['Maximum size', size(filter.maxSize)], ['Minimum age', span(filter.minAge)], ['Maximum age', span(filter.maxAge)],
    ['Rate limit', template.limitRateSchedule || (Number(template.limitRate) > 0 && speed(template.limitRate))],
    ['Webhook', sync.webhook?.url], ['Command', sync.exec], ['Node', sync.node],
  ]);
}
