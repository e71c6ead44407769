// The status and progress of a sync, and its actions, as the list and the detail screen show them.

import { explain } from '../lib/advice.js';
import { call } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { age, bytes, capitalized, count, duration, localTimes, tally } from '../lib/format.js';
import { loadModule } from '../lib/page.js';
import { may } from '../lib/session.js';
import { actionButton, attemptButton, badge, bar } from '../lib/widgets.js';
import { hasProblem } from '../transfers/describe.js';
import { titleOf } from './title.js';

const tones = { RUNNING: 'running', PAUSED: 'paused', NEEDS_APPROVAL: 'attention', COMPLETED: 'completed', INCOMPLETE: 'failed', FAILED: 'failed', CANCELED: 'canceled' };

// pageOrigin is the label "origin" of this page's copies and moves. Any client may use names like theirs.
export const pageOrigin = 'godwit-ui';

// finishedOnce reports a copy or move of this page that has nothing left to do.
export const finishedOnce = (sync) => sync.oneOff && sync.template?.labels.origin === pageOrigin && sync.status === 'COMPLETED' && !sync.paused && !sync.attention;

// These functions take a sync, which describes its last run, or one of its earlier runs.
export const active = (run) => run.status === 'RUNNING' || run.status === 'PAUSED';
export const statusText = (run) => (run.status === 'IDLE' ? 'Not run yet' : capitalized(run.status));
export const toneOf = (run) => tones[run.status];
export const statusBadge = (run) => badge(toneOf(run), statusText(run));
export const why = (run) => [
  run.silent && silence(run),
  run.overdue && 'overdue',
  run.dryRun && 'dry run',
  run.error ? explain(run.error) : localTimes(run.reason ?? ''),
].filter(Boolean).join('; ');
export const changedFiles = ({ counts }) => counts.changed + counts.repaired;
export const copiedFiles = (run) => run.counts.new + changedFiles(run);
export const result = (run) => tally(run.counts) || (run.status === 'COMPLETED' ? 'no files' : '');

// hiddenProblem reports a cause of attention that neither the status nor why tells: a warning, or the failure of an earlier run.
export const hiddenProblem = (sync) => hasProblem(sync) && !['sync.overdue', 'sync.silent'].includes(sync.attention.code)
  && ['RUNNING', 'COMPLETED', 'CANCELED'].includes(sync.status);

function silence({ arrivalTime, expectEvery }) {
  const since = arrivalTime ? `for ${age(arrivalTime)}` : 'yet';
  return `no file has arrived ${since}, although one is expected every ${duration(parseFloat(expectEvery))}`;
}

// preview returns the dry run that was requested last, unless something has come after it.
export const preview = (sync) => sync.runs.find((run) => run.run === sync.previewRun);

export const selection = ({ filter }) => filter?.fileCount > 0 && `only ${count(filter.fileCount, 'selected item')}`;

export const hasSchedule = (work) => Boolean(work.every || work.cron);
export const schedulePaused = (sync) => sync.paused && sync.status !== 'PAUSED';

// percent is by bytes if the listing has sizes, otherwise by files.
export const percent = ({ progress: p }) => 100 * (Number(p.bytesTotal) > 0 ? p.bytesDone / p.bytesTotal : p.filesDone / Math.max(1, p.filesTotal));

export const timeLeft = ({ progress: p }, speed) => speed >= 1 && !p.listing && duration((p.bytesTotal - p.bytesDone) / speed);

export function progress(sync) {
  const p = sync.progress;
  return [
    bar(`Progress of ${titleOf(sync)}`, percent(sync), 100),
    h('small', {}, `${p.filesDone.toLocaleString()} of ${count(p.filesTotal, 'file')}, ${bytes(p.bytesDone)} of ${bytes(p.bytesTotal)}${p.listing ? '; still listing' : ''}`),
  ];
}

export const syncButton = (page, sync, text, verb, options = {}) => actionButton(page, {
  text, subject: titleOf(sync), method: `SyncService/${verb}Sync`, ...options, request: { name: sync.name, ...options.request },
});

// Acknowledging ends no pause, and an approval has its own buttons.
export const acknowledgeButton = (page, sync) => hasProblem(sync) && sync.template && !['PAUSED', 'NEEDS_APPROVAL'].includes(sync.status)
  && syncButton(page, sync, 'Acknowledge', 'Acknowledge');

export const mayDestroy = (sync) => !sync.onlyDryRuns
  && (sync.removeSource || Boolean(sync.archiveDir) || ['OWN', 'ALL'].includes(sync.delete) || !['FAIL', 'SKIP'].includes(sync.ifExists));

// Only a click needs the code that shows a dry run, so no screen waits for it.
const runPreviewed = async (...request) => (await loadModule('./syncs/run.js')).runPreviewed(...request);

// runButton runs or resumes a sync.
const runButton = (page, sync, text) => startButton(page, sync, text, async () => {
  const { name } = sync;
  const current = await call('SyncService/GetSync', { name }); // the settings may have been edited since the last poll
  await (mayDestroy(current) ? runPreviewed(page, current, text) : page.act(`${text} ${titleOf(sync)}`, `SyncService/${text}Sync`, { name }));
});

export function retryButton(page, sync) {
  const possible = sync.status === 'INCOMPLETE' && sync.counts.failed > 0 && sync.unlistedFolders === 0 && !sync.paused && !sync.dryRun;
  const text = 'Retry failed files';
  return possible && startButton(page, sync, text, () => runPreviewed(page, sync, text, { failed: true }));
}

function startButton(page, sync, text, start) {
  const startOnce = async () => {
    if (page.previewing) return;
    page.previewing = true;
    try {
      await start();
    } catch (error) {
      if (!page.closed.aborted) throw error;
    } finally {
      page.previewing = false;
    }
  };
  return may('SyncService/RunSync') && attemptButton(page, text, titleOf(sync), startOnce);
}

const scheduleWarning = { text: 'Scheduled runs replace, delete or remove files as the settings say, without a dry run. An overdue run starts at once.' };

// mainButton offers the most likely action.
export function mainButton(page, sync) {
  if (finishedOnce(sync)) return null;
  if (sync.status === 'PAUSED' && !mayDestroy(sync) && !may('SyncService/RunSync')) return syncButton(page, sync, 'Resume', 'Resume');
  if (sync.status === 'PAUSED') return runButton(page, sync, 'Resume');
  if (sync.paused) return syncButton(page, sync, 'Resume', 'Resume', { confirm: mayDestroy(sync) && hasSchedule(sync) && scheduleWarning });
  return active(sync) ? syncButton(page, sync, 'Pause', 'Pause') : runButton(page, sync, 'Run');
}
