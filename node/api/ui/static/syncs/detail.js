// One sync: the progress or the result of its last run, its earlier runs, and its settings.

import { loadTask } from '../groups/steps.js';
import { call } from '../lib/api.js';
import { dateText, figures, head, remarks, split, timeText } from '../lib/detail.js';
import { $, h } from '../lib/dom.js';
import { bytes, count, duration, localTimes, speed, tally } from '../lib/format.js';
import { nodes } from '../lib/nodes.js';
import { placeOf } from '../lib/places.js';
import { observe, rate } from '../lib/rate.js';
import { badge, facts } from '../lib/widgets.js';
import { acknowledgeButton, active, copiedFiles, hiddenProblem, mainButton, preview, progress, retryButton, statusBadge, statusText, syncButton, timeLeft, why } from './describe.js';
import { editButton } from './edit.js';
import { approval, failures, loadReport, outcomes } from './report.js';
import { runs, secondsOf } from './runs.js';
import { afterCard, rulesCard, scheduleCard } from './settings.js';
import { isCopy, kindOf, sectionOf, syncAddress, titleOf } from './title.js';

// In ms. After a run with failures, each poll makes the node read a part of the report.
const activePollInterval = 500;
const idlePollInterval = 5000;

export const title = (page) => titleOf(page.sync);

export async function run(page) {
  const sync = await call('SyncService/GetSync', { name: page.id }, page.signal);
  if (sectionOf(sync) !== page.section) location.replace(syncAddress(sync, page.params));
  page.sync = sync;
  observe(sync);
  page.ready();
  await Promise.all([loadReport(page), loadTask(page, sync.task)]);
  page.draw();
  if (page.params.has('run') && !page.scrolled) $('.outcomes')?.scrollIntoView({ block: 'nearest' });
  page.scrolled = true;
  const running = [sync, preview(sync), page.task].some((work) => work?.status === 'RUNNING');
  await page.sleep(running ? activePollInterval : idlePollInterval);
}

export function view(page) {
  const { sync } = page;
  if (!sync.template) return unreadable(sync);
  const { source, destination } = sync.template;
  return [
    head({ name: titleOf(sync), tags: tags(sync), route: [kindOf(sync), placeOf(source), placeOf(destination)], buttons: buttons(page, sync) }),
    split(
      [lastRun(sync), approval(page), failures(page), outcomes(page), runs(page)],
      [!isCopy(sync) && scheduleCard(sync), rulesCard(sync), afterCard(page)]),
  ];
}

// A sync whose record cannot be read has only a name and an error.
const unreadable = (sync) => [
  head({ name: sync.name, tags: statusBadge(sync), route: ['Sync'] }),
  h('section', { class: 'card pad note' }, remarks([why(sync)], 'bad')),
];

// upToDate is false after a run that has completed but has left files out.
function upToDate(sync) {
  const whole = sync.status === 'COMPLETED' && !sync.dryRun && sync.counts.skipped + sync.counts.unstable === 0;
  return whole && !isCopy(sync) && !sync.overdue && !sync.silent && !hiddenProblem(sync);
}

const tags = (sync) => [
  upToDate(sync) ? badge('completed', `Up to date as of ${timeText(sync.runTime)}`) : statusBadge(sync),
  hiddenProblem(sync) && badge('attention', 'Needs attention'),
  sync.overdue && badge('attention', 'Overdue'),
  sync.silent && badge('attention', 'No file arrives'),
];

function buttons(page, sync) {
  const idle = !active(sync) && !sync.paused;
  return [
    retryButton(page, sync),
    mainButton(page, sync),
    acknowledgeButton(page, sync),
    editButton(page, sync),
    sync.status !== 'RUNNING' && syncButton(page, sync, 'Dry run', 'Run', { request: { dryRun: true } }),
    idle && sync.nextRunTime && syncButton(page, sync, 'Pause', 'Pause'),
    active(sync) && syncButton(page, sync, 'Cancel', 'Cancel', {
      confirm: { title: `Cancel run ${sync.run} of ${titleOf(sync)}?`, action: 'Cancel the run', text: 'Copied files are kept, and the next run does not copy them again.' },
    }),
    syncButton(page, sync, isCopy(sync) ? 'Remove from the list' : 'Delete sync', 'Delete', {
      confirm: { text: 'This deletes its settings, its index and its reports. No file is deleted.' },
      done: () => location.assign('#/activity'),
    }),
  ];
}

function runningFigures(sync) {
  const current = rate(sync);
  return [
    ['Speed', current !== undefined && speed(current)],
    ['Time left', timeLeft(sync, current)],
  ];
}

function endedFigures(sync) {
  const real = sync.runs.filter(({ dryRun }) => !dryRun);
  const completed = real.filter(({ status }) => status === 'COMPLETED').length;
  return [
    ['Size', !sync.dryRun && bytes(sync.progress?.bytesCopied ?? 0)],
    ['Took', duration(secondsOf(sync))],
    ['Completed', real.length > 1 && String(completed), `of ${real.length} runs`],
  ];
}

function lastRun(sync) {
  const { counts, runTime } = sync;
  const summary = h('span', { class: 'summary' }, statusText(sync), runTime && `, started ${dateText(runTime)}`);
  const copied = counts ? copiedFiles(sync) : 0;
  const rest = tally({ adopted: counts?.adopted, unchanged: counts?.unchanged, deleted: counts?.deleted, failed: counts?.failed });
  const files = `${copied === 1 ? 'file' : 'files'} ${sync.dryRun ? 'to copy' : 'copied'}${rest && `, ${rest}`}`;
  const more = active(sync) ? runningFigures(sync) : runTime ? endedFigures(sync) : [];
  return h('section', { key: 'last', class: 'card pad note' },
    figures([[summary, copied.toLocaleString(), files], ...more]),
    active(sync) && h('div', { key: 'progress', class: 'underway' }, progress(sync)),
    facts([
      ['So far', active(sync) && tally(counts)],
      ['Current file', sync.progress?.currentFile],
      ['Node', active(sync) && nodes.length > 1 && sync.node],
    ]),
    remarks([why(sync)], (sync.silent || sync.overdue) && 'warn'),
    remarks([
      sync.unlistedFolders > 0 && `${count(sync.unlistedFolders, 'folder')} could not be listed.`,
      sync.indexLost && 'The index was partly lost, so the run compared the affected files from scratch.',
      hiddenProblem(sync) && !sync.warnings.includes(sync.attention.message) && localTimes(sync.attention.message),
      ...sync.warnings,
    ], 'warn'));
}
