// Starts the copy, move or sync of a folder. One that could replace, delete or remove a file is bound to its dry run.

import { dryRun, sameLosses } from '../files/preview.js';
import { randomName, settingsOf } from '../files/request.js';
import { Failure, call, listAll } from '../lib/api.js';
import { capitalized, secondsBetween, tally } from '../lib/format.js';
import { asFolder, findFile, isEncoded, isFolder, nameOf, parent } from '../lib/places.js';
import { trustServer, tryListing } from '../remotes/hostkey.js';
import { active, finishedOnce, mayDestroy, pageOrigin } from '../syncs/describe.js';
import { scheduleOf } from '../syncs/options.js';
import { itemLabel, syncAddress, titleOf } from '../syncs/title.js';
import { requestOptions, withHeaders } from '../transfers/options.js';
import { remember } from './destination.js';
import { isNamed } from './draft.js';
import { noticeAtEnd, poll, showSecret, taskOf } from './then.js';

const keepFinished = 7 * 86_400; // seconds for which a completed copy or move stays in the list, at least
const reviewTime = 60_000; // ms for which a corrected result counts as current

// A dry run holds only as long as these values stay the same.
export const decidesOnFiles = ['urls', 'destination', 'verb', 'ifExists', 'deletes', 'include', 'exclude', 'headers'];

export const needsDryRun = ({ verb, ifExists, deletes }) => mayDestroy({ removeSource: verb === 'move', ifExists, delete: deletes });

// selectionOf returns the source folder and the items in it. A single file is the only item of its folder.
async function selectionOf({ sources: [source], items }, signal) {
  const hasQuery = isEncoded(source) && source.includes('?');
  const isFile = hasQuery || (source !== asFolder(source) && !await isFolder(asFolder(source)) && await findFile(source, signal));
  if (!isFile) return { from: asFolder(source), items };
  const from = parent(source);
  if (hasQuery || !await isFolder(from)) {
    throw new Failure(400, { field: 'urls', message: 'The folder of this file cannot be listed, so the file cannot be synced. Choose Copy and Now.' });
  }
  return { from, items: [nameOf(source)] };
}

async function settingsFor({ draft, hostKeys }, values, signal) {
  const to = asFolder(values.destination.trimStart());
  const settings = settingsOf({ ...await selectionOf(draft, signal), to, places: draft.places }, values);
  const { template } = settings;
  template.source = withHeaders(template.source, values.headers);
  await trustServer(template.source, hostKeys);
  await trustServer(template.destination, hostKeys);
  return settings;
}

export async function previewFolder(job, values, signal) {
  job.preview = undefined;
  job.say('Comparing the folders …');
  job.preview = await dryRun(await settingsFor(job, values, signal), signal);
}

// startFolder returns the address of the sync, or nothing if its dry run had to come first.
export async function startFolder(job, values, signal) {
  if (needsDryRun(values) && !job.preview) return previewFolder(job, values, signal);
  const name = await nameFor(job, values, signal);
  const { settings, id } = job.preview ? await confirmedPreview(job, signal) : await withoutPreview(job, values, signal);
  const [item] = settings.filter.files;
  const labels = isNamed(values) ? titleLabel(job.draft, values) : { origin: pageOrigin, item: item && itemLabel(item) };
  const template = { ...settings.template, ...requestOptions(values), labels };
  const sync = { ...settings, name, template, ...scheduleOf(values), ...taskOf(values) };
  const run = values.run ?? true;
  signal.throwIfAborted();
  const created = await call('SyncService/CreateSync', { sync, run, preview: run ? id : undefined });

  remember(asFolder(job.draft.folderToRemember.trimStart()));
  noticeAtEnd(values, `${titleOf(created)} has ended`, () => outcomeOf(name));
  clearFinished(created).catch((error) => {
    if (!(error instanceof Failure)) throw error; // The next start tries again.
  });
  await showSecret(created);
  return syncAddress(created);
}

// titleLabel keeps the name of a folder that the name of its sync cannot spell.
const titleLabel = ({ sourceName }, { name }) => (!name && /\P{ASCII}/u.test(sourceName) ? { title: itemLabel(sourceName) } : {});

// withoutPreview checks the source, so that a typing error is shown at its field and leaves no failed copy behind.
async function withoutPreview(job, values, signal) {
  const settings = await settingsFor(job, values, signal);
  const problem = settings.filter.files.length === 0 && await tryListing(settings.template.source, signal);
  if (problem) throw Object.assign(problem, { field: 'urls' });
  return { settings };
}

// nameFor never returns the name of other work, whose index could lead to another result than the dry run had.
async function nameFor(job, values, signal) {
  if (!isNamed(values)) return job.names[values.verb] ??= randomName(values.verb); // Repeating a lost request starts no second copy.
  if (values.name && await exists(values.name, signal)) {
    throw new Failure(409, { field: 'name', message: `A sync named ${values.name} exists. Choose another name.` });
  }
  let name = values.name || job.draft.defaultName;
  for (let n = 2; !values.name && await exists(name, signal); n++) name = `${job.draft.defaultName}-${n}`;
  return name;
}

async function exists(name, signal) {
  try {
    await call('SyncService/GetSync', { name }, signal);
    return true;
  } catch (error) {
    if (error.code !== 'sync.not_found') throw error;
    return false;
  }
}

// confirmedPreview repeats the dry run, and fails if other files would be replaced or deleted now. It
// then accepts the new result for a while, or a sync of a busy folder could never start. This only saves
// the user an incomplete run: the server binds the run to the result that is shown.
async function confirmedPreview(job, signal) {
  const seen = job.preview;
  if (Date.now() < seen.acceptedUntil || (seen.settings.ifExists !== 'OVERWRITE' && !seen.settings.delete)) return seen;
  job.say('Comparing the folders again …');
  const current = await dryRun(seen.settings, signal);
  if (sameLosses(seen, current)) return seen;
  job.preview = { ...current, acceptedUntil: Date.now() + reviewTime };
  throw new Failure(409, { message: 'The folders have changed, so nothing was started. Review the new result.' });
}

// clearFinished removes the user's old copies and moves. A sync that was just created provides the
// user's name and the time, because the clock of the browser may be wrong.
async function clearFinished({ configuredBy, createTime }) {
  const expired = (sync) => finishedOnce(sync) && sync.configuredBy === configuredBy && secondsBetween(sync.finishTime, createTime) > keepFinished;
  const syncs = await listAll('SyncService/ListSyncs', 'syncs');
  for (const { name } of syncs.filter(expired)) await call('SyncService/DeleteSync', { name });
}

async function outcomeOf(name) {
  const { status, counts, attention } = await poll('SyncService/GetSync', { name }, (sync) => sync.status !== 'IDLE' && !active(sync));
  return `${capitalized(status)}: ${tally(counts) || 'no files'}.${attention ? ` It needs attention: ${attention.message}` : ''}`;
}
