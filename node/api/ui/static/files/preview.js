// A dry run, also of settings that are not stored yet, and its result.

import { Failure, call } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { bytes, count } from '../lib/format.js';
import { stream } from '../lib/stream.js';
import { figure } from '../lib/widgets.js';
import { fileList, readFiles } from '../syncs/files.js';
import { randomName } from './request.js';

// A dry run with another status has not seen all files.
const conclusive = ['COMPLETED', 'INCOMPLETE', 'NEEDS_APPROVAL'];

// The server keeps the report of a dry run for an hour. An aborted dry run is removed at once.
export async function dryRun(settings, signal) {
  const name = randomName('sync');
  const sync = await call('SyncService/CreateSync', { sync: { ...settings, name, dryRun: true }, replace: true, run: true });
  try {
    return { settings, ...await resultOf(sync, signal) };
  } catch (error) {
    call('SyncService/DeleteSync', { name }).catch(() => {}); // it expires otherwise
    throw error;
  }
}

// resultOf waits for a dry run that has started. A request that has its id as preview is bound to it.
export async function resultOf(started, signal) {
  const id = { name: started.name, run: started.run };
  let sync = started;
  for await (const update of stream('SyncService/WatchSync', id, signal)) {
    sync = update;
    if (sync.error) throw new Failure(400, sync.error);
  }
  if (!conclusive.includes(sync.status)) throw new Failure(409, { message: 'The dry run was stopped before it finished.' });
  const groups = groupsOf(sync).filter(({ n }) => n > 0);
  for (const group of groups) group.list = await readFiles(sync, sync, group.outcome, null, signal);
  return { id, sync, groups };
}

// A group with loss destroys data at the destination.
const groupsOf = ({ counts, pendingDeletions, removeSource }) => [
  { outcome: 'DELETED', n: Math.max(counts.deleted, pendingDeletions), text: 'would be deleted', loss: 'delete' },
  { outcome: 'CHANGED', n: counts.changed, text: 'would be replaced', loss: 'replace' },
  { outcome: 'REPAIRED', n: counts.repaired, text: 'would be restored from the source', loss: 'restore' },
  { outcome: 'FAILED', n: counts.failed, text: 'would fail' },
  { outcome: 'NEW', n: counts.new, text: 'would be added' },
  { outcome: 'ADOPTED', n: removeSource ? counts.adopted : 0, text: 'would only be removed from the source' },
  { outcome: 'SKIPPED', n: counts.skipped, text: 'would be skipped' },
];

const losses = ({ groups }) => groups.filter(({ loss }) => loss);

// lossText is "delete 2 files and replace 1 file", or empty.
export const lossText = (preview) => losses(preview).map(({ loss, n }) => `${loss} ${count(n, 'file')}`).join(' and ');

// dryRunLoss is like lossText, and includes the source.
export function dryRunLoss(preview) {
  const { removed } = preview.sync.counts;
  return [lossText(preview), removed > 0 && `remove ${count(removed, 'file')} from the source`].filter(Boolean).join(' and ');
}

export function sameLosses(a, b) {
  const key = (preview) => JSON.stringify(losses(preview).map(({ loss, n, list }) => [loss, n, list.files.map((file) => file.path)]));
  return key(a) === key(b);
}

const countFigure = (label, n, tone) => figure(label, n.toLocaleString(), { tone: n > 0 && tone });

export function previewView(preview) {
  const { sync, groups } = preview;
  const { adopted, unchanged, removed, extra } = sync.counts;
  const total = (outcome) => groups.find((group) => group.outcome === outcome)?.n ?? 0;
  const note = (n, noun, text, tone) => n > 0 && h('li', { class: tone }, `${count(n, noun)} ${text}.`);
  return [
    h('div', { class: 'totals' },
      countFigure('To add', total('NEW')),
      countFigure('To replace', total('CHANGED') + total('REPAIRED'), 'warn'),
      countFigure('To delete', total('DELETED'), 'bad'),
      countFigure('Unchanged', adopted + unchanged),
      figure('To copy', bytes(sync.progress.bytesCopied))),
    h('ul', { class: 'notes' },
      losses(preview).length === 0 && h('li', {}, 'Nothing at the destination would be replaced or deleted.'),
      note(removed, 'file', 'would be removed from the source', 'attention'),
      note(extra, 'other file', 'at the destination would stay'),
      note(sync.unlistedFolders, 'folder', 'could not be listed', 'bad'),
      [sync.reason, ...sync.warnings].map((text) => text && h('li', { class: 'attention' }, text))),
    groups.map(({ outcome, n, text, loss, list }) => {
      const harmful = Boolean(loss) || outcome === 'FAILED';
      return h('details', { key: outcome, class: `affected ${outcome.toLowerCase()}`, open: harmful },
        h('summary', { class: harmful && 'bad' }, `${count(n, 'file')} ${text}`), fileList(sync, `Files that ${text}`, list));
    }),
  ];
}
