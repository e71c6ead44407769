// Starts a transfer for each file that the dialog New names.

import { randomName } from '../files/request.js';
import { listView } from '../files/upload.js';
import { Failure, call, listAll } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { count, secondsBetween } from '../lib/format.js';
import { asFolder, endpoint, isFolder, parent } from '../lib/places.js';
import { address } from '../lib/widgets.js';
import { trustServer } from '../remotes/hostkey.js';
import { pageOrigin } from '../syncs/describe.js';
import { ended } from '../transfers/describe.js';
import { parseHeaders, requestOptions } from '../transfers/options.js';
import { remember } from './destination.js';
import { closeGroup, openGroup } from './group.js';
import { noticeAtEnd, poll, showSecret } from './then.js';

const keepQueue = 86_400; // seconds for which an empty transfer group of this page stays, at least

// startDownloads returns the address that shows the transfers, or nothing if the user has gone back.
export async function startDownloads(job, values, signal) {
  const { draft } = job;
  const urls = draft.sources;
  if (values.sha256 && urls.length > 1) throw new Failure(400, { field: 'sha256', message: 'A checksum applies to a single URL.' });

  const typed = values.destination.trim();
  const intoFolder = urls.length > 1 || typed === asFolder(typed) || await isFolder(typed);
  const place = intoFolder ? asFolder(typed) : typed;
  if (values.ifExists === 'OVERWRITE' && !await confirmOverwrite(place, intoFolder, urls.length)) return undefined;

  const settings = { ...settingsOf(values), autoName: intoFolder };
  if (values.order === 'strict') settings.group = await createQueue(job, settings.group);
  await openGroup(job, values);
  const { group } = job;
  const { ids, rejected, problem } = await createAll(job, urls, (url) => transferOf(url, place, { ...settings, completionGroup: group?.id }), signal);
  const isFirst = group?.added === 0;
  if (group) group.added += ids.length;
  if (!problem || group?.added === 0) await closeGroup(job); // an empty group would run its task if the tab were closed

  if (ids.length > 0) {
    remember(intoFolder ? place : parent(place));
    noticeAtEnd(values, ids.length > 1 ? `${ids.length} downloads finished` : 'Download finished', () => outcomeOf(ids));
    if (isFirst && group.created) await showSecret(group.created);
  }
  if (!problem) return group?.added > 1 ? address('sets', group.id) : address('transfers', ids[0]);
  // The accepted URLs leave the form, so that they are not added twice.
  draft.set('urls', rejected.join('\n'));
  job.added = ids.length > 0 && `Added ${count(ids.length, 'download')}.`;
  throw problem;
}

const confirmOverwrite = (place, intoFolder, files) => ask({
  title: `Overwrite ${count(files, 'file')}?`,
  text: intoFolder ? 'A file in this folder is replaced if a download has its name, unless it came from another URL.' : 'The existing file will be overwritten.',
  content: listView([place]), action: 'Overwrite', danger: true,
});

function settingsOf(values) {
  const { ifExists, group = '', startTime, sha256, headers } = values;
  return {
    ...requestOptions(values),
    ifExists,
    group: group.trim(),
    headers: parseHeaders(headers),
    startTime: startTime && new Date(startTime).toISOString(),
    checksums: sha256 ? { sha256: sha256.toLowerCase() } : undefined,
  };
}

function transferOf(url, place, settings) {
  const t = { ...settings, source: endpoint(url), destination: endpoint(place), headers: [...settings.headers] };
  t.source.headers?.push(...t.headers.splice(0));
  return t;
}

async function createAll(job, urls, describe, signal) {
  const result = { ids: [], rejected: [] };
  const hostKeys = new Map();
  for (const [i, url] of urls.entries()) {
    if (signal.aborted) break;
    if (urls.length > 1) job.say(`Adding file ${i + 1} of ${urls.length} …`);
    try {
      if (urls.length > 1 && url === asFolder(url) && await isFolder(url)) {
        throw new Failure(400, { field: 'urls', message: `${url} is a folder. To copy it, enter it alone.` });
      }
      const transfer = describe(url);
      await trustServer(transfer.source, hostKeys);
      await trustServer(transfer.destination, hostKeys);
      const { id } = await call('TransferService/CreateTransfer', { transfer });
      result.ids.push(id);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (error.status === 0) return { ids: result.ids, rejected: [...result.rejected, ...urls.slice(i)], problem: error }; // the rest would wait in vain
      result.rejected.push(url);
      result.problem ??= error;
    }
  }
  return result;
}

// createQueue returns the name of a transfer group that runs its members in order. A URL that is corrected after
// a rejection joins the same group.
async function createQueue(job, named) {
  job.queue ??= randomName('in-order').slice(0, -8);
  const group = { name: named || job.queue, behavior: 'SERIALIZED', strictOrder: true, labels: named ? {} : { origin: pageOrigin } };
  const created = await call('GroupService/CreateGroup', { group });
  clearQueues(created).catch((error) => {
    if (!(error instanceof Failure)) throw error; // The next start tries again.
  });
  return created.name;
}

// A namespace has a limited number of transfer groups, and they do not expire.
async function clearQueues({ createTime }) {
  const expired = (group) => group.labels.origin === pageOrigin && !group.members?.total && secondsBetween(group.createTime, createTime) > keepQueue;
  const groups = await listAll('GroupService/ListGroups', 'groups');
  for (const { name } of groups.filter(expired)) await call('GroupService/DeleteGroup', { name });
}

async function outcomeOf(ids) {
  let completed = 0;
  let warning = '';
  for (const id of ids) {
    const { status, attention } = await poll('TransferService/GetTransfer', { id }, ended);
    if (status === 'COMPLETED') completed++;
    if (status === 'COMPLETED' && attention) warning ||= ` One needs attention: ${attention.message}`;
  }
  return `${completed} of ${count(ids.length, 'file')} arrived.${warning}`;
}
