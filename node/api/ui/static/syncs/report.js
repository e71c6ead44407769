// The files of a sync's runs: deletions that wait for approval, failures by cause, and the
// files with one outcome. The parameters run, outcome and code of the address select the files.

import { explain } from '../lib/advice.js';
import { panel } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { capitalized, count, countName, lower } from '../lib/format.js';
import { placeOf } from '../lib/places.js';
import { chip, pathView, table } from '../lib/widgets.js';
import { hasProblem } from '../transfers/describe.js';
import { active, preview, syncButton } from './describe.js';
import { fileList, readFiles } from './files.js';
import { syncAddress } from './title.js';

// The counts whose files a report lists. That of an earlier run has only the changes.
const changes = ['failed', 'deleted', 'changed', 'repaired', 'new', 'removed'];
const listed = [...changes, 'adopted', 'unchanged', 'skipped', 'vanished', 'unstable'];

// runAddress leads to the most important files of a run.
export const runAddress = (sync, { run, counts }) => syncAddress(sync, { run, outcome: changes.find((name) => counts[name] > 0)?.toUpperCase() ?? '' });

// loadReport reads the lists that the page shows, once for each end of a run.
export async function loadReport(page) {
  const { sync, params, signal } = page;
  const run = shownRun(page);
  if (!run || active(run) || run.run === 0 || currentReport(page)) return;
  const outcome = params.get('outcome');
  const [deletions, selected] = await Promise.all([
    sync.status === 'NEEDS_APPROVAL' && readFiles(sync, sync, 'DELETED', null, signal),
    outcome && readFiles(sync, run, outcome, params.get('code'), signal),
  ]);
  page.report = { version: versionOf(sync), deletions, selected };
}

// shownRun is the run whose outcomes the page shows, or undefined if it has left the history. Failures by
// cause are those of the sync's last run.
function shownRun({ sync, params }) {
  if (params.has('run')) return sync.runs.find(({ run }) => run === Number(params.get('run')));
  return (!params.has('code') && preview(sync)) || sync;
}

const versionOf = (sync) => [sync.run, sync.status, sync.finishTime, sync.previewRun, preview(sync)?.status].join();
const currentReport = ({ sync, report }) => (report?.version === versionOf(sync) ? report : undefined);

// approval names the run in its request, so that it cannot approve deletions that the user has not seen.
export function approval(page) {
  const { sync } = page;
  if (sync.status !== 'NEEDS_APPROVAL') return null;
  const deletions = currentReport(page)?.deletions;
  const files = count(sync.pendingDeletions, 'file');
  const confirm = {
    title: `Delete ${files}?`, action: `Delete ${files}`,
    text: sync.backupDir ? `The files will be moved to ${placeOf({ url: sync.backupDir, remote: sync.template.destination.remote })}.` : `The files will be permanently deleted from ${placeOf(sync.template.destination)}.`,
  };
  return panel({ kind: 'approval', title: `${files} would be deleted` },
    fileList(sync, 'Files that would be deleted', deletions),
    h('p', { class: 'buttons' },
      deletions && syncButton(page, sync, 'Approve deletions', 'Approve', { request: { run: sync.run, onlyDeletions: true }, confirm }),
      hasProblem(sync) && syncButton(page, sync, 'Acknowledge', 'Acknowledge', { request: { run: sync.run } }),
      h('small', {}, 'Nothing is deleted without approval. A new run replaces this list.')));
}

export function failures({ sync }) {
  if (sync.failures.length === 0) return null;
  const columns = [
    ['Cause', 'name', ({ error }) => [link(sync, error.code), h('small', {}, explain(error))]],
    ['Files', 'size number labeled', (failure) => failure.count.toLocaleString()],
    ['Example', 'labeled', (failure) => pathView(failure.path)],
  ];
  return panel({ kind: 'causes', title: 'Failed files by cause' },
    table({ label: 'Failed files by cause', kind: 'failures', columns, items: sync.failures, key: ({ error }) => error.code }));
}

const link = (sync, code) => h('a', { class: 'link', href: syncAddress(sync, { outcome: 'FAILED', code }) }, code);

// outcomes shows the counts of one run. Each count opens and closes the list of its files.
export function outcomes(page) {
  const { sync, params } = page;
  const run = shownRun(page);
  if (!run) return h('p', { class: 'attention' }, `Run ${params.get('run')} is not in the history.`);
  const listable = [sync.run, sync.previewRun].includes(run.run) ? listed : changes;
  const counts = Object.entries(run.counts).filter(([, n]) => n > 0);
  const selected = params.get('outcome');
  if (active(run) || (counts.length === 0 && !selected)) return null;
  const outcomeChip = ([name, n]) => {
    const label = capitalized(countName(name));
    if (!listable.includes(name)) return h('span', { key: name }, `${label} `, h('b', {}, n.toLocaleString()));
    const current = name === lower(selected) && !params.has('code');
    return chip(label, n, syncAddress(sync, { run: params.get('run') ?? '', outcome: current ? '' : name.toUpperCase() }), current);
  };
  const title = run.dryRun ? `What a run would do (dry run ${run.run})` : `Files of run ${run.run}`;
  const beside = h('nav', { class: 'tabs filters', 'aria-label': 'Files by outcome' }, counts.map(outcomeChip));
  return panel({ kind: 'outcomes', title, beside },
    run.omittedFiles > 0 && h('p', { class: 'attention' }, `The report was truncated and omits ${count(run.omittedFiles, 'file')}.`),
    params.has('code') && h('p', {}, `Failed with ${params.get('code')}:`),
    selected && fileList(sync, `Files: ${countName(lower(selected))}`, currentReport(page)?.selected));
}
