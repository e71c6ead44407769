// The files inside copied and synced folders as results of a search. Most of them have no transfer, and the API
// cannot search reports, so the page reads the latest ones.

import { Failure, call } from '../lib/api.js';
import { bytes } from '../lib/format.js';
import { may } from '../lib/session.js';
import { stream } from '../lib/stream.js';
import { copiedFiles } from '../syncs/describe.js';
import { syncAddress, titleOf } from '../syncs/title.js';
import { remark } from './cells.js';
import { syncRow } from './syncs.js';

const maxSyncs = 10;
const maxRuns = 5; // of each sync
const maxFiles = 5000; // of each sync
const maxMatches = 100;
const outcomes = ['NEW', 'CHANGED', 'REPAIRED'];

// Each letter of a search opens a new page, which would otherwise read the same reports again.
let known = new Map();

const versionOf = (sync) => [sync.createTime, sync.run, sync.finishTime].join();

// findFiles returns the recently copied files whose path contains a text, each with its sync and its run.
export async function findFiles(syncs, text, signal) {
  if (!may('SyncService/ListSyncEntries')) return [];
  const latest = syncs.filter((sync) => sync.arrivalTime && sync.template)
    .sort((a, b) => Date.parse(b.arrivalTime) - Date.parse(a.arrivalTime))
    .slice(0, maxSyncs);
  const found = [];
  for (const sync of latest) {
    const version = versionOf(sync);
    if (known.get(sync.name)?.version !== version) known.set(sync.name, { version, files: await readCopied(sync, signal) });
    const matches = known.get(sync.name).files.filter(({ path }) => path.toLowerCase().includes(text.toLowerCase()));
    found.push(...matches.map((file) => ({ ...file, sync })));
  }
  known = new Map(latest.map(({ name }) => [name, known.get(name)]));
  return found.slice(0, maxMatches);
}

async function readCopied({ name }, signal) {
  const files = [];
  try {
    const { runs } = await call('SyncService/GetSync', { name }, signal);
    for (const run of runs.filter((r) => r.finishTime && !r.dryRun && copiedFiles(r) > 0).slice(0, maxRuns)) {
      for await (const { entries } of stream('SyncService/ListSyncEntries', { name, run: run.run, outcomes, onlyChanges: true }, signal)) {
        files.push(...entries.map(({ path, size, outcome }) => ({ path, size, outcome, run })));
        if (files.length >= maxFiles) return files.slice(0, maxFiles);
      }
    }
  } catch (error) {
    if (!(error instanceof Failure) || error.transient) throw error; // otherwise the sync or its report is gone
  }
  return files;
}

export function fileRow(page, { sync, run, path, size, outcome }) {
  const { kinds, route } = syncRow(page, sync);
  return {
    key: `files/${sync.name}/${run.run}/${path}`,
    kinds,
    texts: [],
    section: 'ended',
    name: path,
    href: syncAddress(sync, { run: run.run, outcome }),
    kind: 'File',
    tone: 'completed',
    status: 'Completed',
    route,
    state: remark('Completed', Number(size) > 0 && bytes(size), `part of ${titleOf(sync)}`),
    created: run.runTime,
    time: run.finishTime,
    size: Number(size),
    actions: [],
  };
}
