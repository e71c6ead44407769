// A list of files from the report of a run or of a dry run.

import { explain } from '../lib/advice.js';
import { Failure } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { bytes, lower } from '../lib/format.js';
import { stream } from '../lib/stream.js';
import { pathView, table } from '../lib/widgets.js';

const maxFiles = 500; // in one list

// readFiles returns the first files with an outcome and, if given, an error code.
export async function readFiles(sync, { run }, outcome, code, signal) {
  const files = [];
  const removals = outcome === 'REMOVED'; // a removed source has the outcome of its copy
  const wanted = (entry) => (removals ? entry.sourceRemoved : !code || entry.error?.code === code);
  try {
    for await (const { entries } of stream('SyncService/ListSyncEntries', { name: sync.name, run, outcomes: removals ? [] : [outcome] }, signal)) {
      files.push(...entries.filter(wanted));
      if (files.length > maxFiles) break;
    }
  } catch (error) {
    if (!(error instanceof Failure) || error.transient) throw error;
    return { outcome, files: [], error };
  }
  return { run, outcome, files: files.slice(0, maxFiles), more: files.length > maxFiles };
}

export function fileList(sync, label, list) {
  if (!list) return h('p', {}, 'Loading the files …');
  const { run, outcome, files, more, error } = list;
  if (error) return h('p', { class: 'bad' }, error.message);
  if (files.length === 0) return h('p', {}, 'The report has no such files, or has expired.');
  const columns = [
    ['Path', 'name', (file) => [pathView(file.path), file.error && h('small', {}, explain(file.error))]],
    ['Size', 'size number num', (file) => Number(file.size) > 0 && bytes(file.size)], // 0 also means unknown
  ];
  return [
    h('div', { class: 'scroll', tabindex: 0, role: 'region', 'aria-label': label }, table({ label, kind: 'files', columns, items: files })),
    more && h('p', {}, `These are the first ${maxFiles} files. To list all: `, h('code', {}, `godwit sync report ${sync.name}${outcome === 'REMOVED' ? '' : ` --only ${lower(outcome)}`} --run ${run}`)),
  ];
}
