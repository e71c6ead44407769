// Merges all kinds of work into the sections of Activity.
//
// A row has a key, a section, a name with its href and note, a kind, a tone and a status for its icon, the contents
// route and state, a rate, the time left, a node and its formerNode, actions, and for sorting the time of its creation,
// the time that its section shows, and a size. The row of a transfer has that transfer. Other rows have the kinds that
// select them, and texts and labels for the search. A group has members, which are rows too, and a toggle that shows them.
// The state of a row that wraps is never cut.

import { isUploading } from '../transfers/describe.js';
import { completionRow, queueRow } from './groups.js';
import { pageSize, sections } from './query.js';
import { syncRow, warmRow } from './syncs.js';
import { taskRow } from './tasks.js';
import { transferRow } from './transfers.js';

const timeOf = (time) => Date.parse(time) || 0;
const descending = (compare) => (a, b) => compare(b, a);
const byCreation = (a, b) => timeOf(a.created) - timeOf(b.created);
const byTime = (a, b) => timeOf(a.time) - timeOf(b.time);
const waits = (row) => Number(row.tone !== 'running');

// The orders that the user can choose, by their value for the API.
export const orders = {
  'create_time desc': { label: 'Newest first', compare: descending(byCreation) },
  create_time: { label: 'Oldest first', compare: byCreation },
  'finish_time desc': { label: 'Recently finished', compare: descending(byTime) },
  'size desc': { label: 'Largest first', compare: (a, b) => (b.size || 0) - (a.size || 0) },
  id: { label: 'By ID', compare: (a, b) => (a.transfer?.id ?? a.name).localeCompare(b.transfer?.id ?? b.name) },
};

// Errors come before what a user has paused or not started, and running work before the queue.
const isError = (row) => Number(row.tone === 'failed' || row.tone === 'attention');
const usualOrders = {
  attention: (a, b) => isError(b) - isError(a) || byTime(b, a),
  running: (a, b) => waits(a) - waits(b) || byCreation(a, b),
  scheduled: (a, b) => Number(!a.time) - Number(!b.time) || byTime(a, b),
  ended: descending(byTime),
};

const withLabels = (row, work) => ({ ...row, labels: work?.labels });

// workRows returns the rows of everything but transfers, whatever the address selects.
export function workRows(page) {
  const { syncs, completionGroups, groups, warmSets, tasks } = page.work;
  const ofGroups = new Set(completionGroups.map((group) => group.task?.id)); // the row of a group stands for its task
  return [
    ...syncs.map((sync) => withLabels(syncRow(page, sync), sync.template)),
    ...warmSets.map((set) => withLabels(warmRow(page, set), set.download)),
    ...completionGroups.map((group) => withLabels(completionRow(page, group), group)),
    ...groups.map((group) => withLabels(queueRow(page, group), group)),
    ...tasks.filter(({ id }) => !ofGroups.has(id)).map((task) => taskRow(page, task)),
  ];
}

// A search names a label as for transfers: key=value, or key= for any value.
function selects({ kind, search }, row) {
  const text = search.toLowerCase();
  const isLabel = ([key, value]) => [`${key}=`, `${key}=${value}`].some((label) => label.toLowerCase() === text);
  const found = [row.name, ...row.texts].join('\n').toLowerCase().includes(text) || Object.entries(row.labels ?? {}).some(isLabel);
  return found && (kind ? row.kinds.includes(kind) : search || !row.minor);
}

// ownTransfers returns the transfers that have a row of their own. One may be in several lists, of which the first is the latest.
function ownTransfers({ query, lists }) {
  const latest = (t) => lists.active?.transfers.find(({ id }) => id === t.id) ?? t;
  if (query.paged || query.kind) {
    const isAllRunning = query.section === 'running' && !query.kind && !query.search;
    const uploading = isAllRunning ? lists.held.transfers.filter(isUploading) : []; // the server does not list these as running
    return [...uploading, ...[lists.page, lists.withWarning].flatMap((list) => list?.transfers.map(latest) ?? [])];
  }
  const { active, running, queued, errors, ended, held, waiting = held } = lists;
  const topLevel = active.transfers.filter((t) => query.flat || !(t.sync || t.completionGroup));
  const all = [...topLevel, ...[running, queued, errors, ended, waiting].flatMap((list) => list?.transfers ?? [])];
  return all.filter((t, i) => all.findIndex(({ id }) => id === t.id) === i);
}

// hasMore reports whether the lists of the overview lack transfers of a section.
function hasMore({ running, queued, errors, ended, held, waiting = held }, section) {
  const lists = { attention: [errors, waiting], running: [running, queued], scheduled: [waiting], ended: [ended] };
  return lists[section].some((list) => list?.nextPageToken);
}

// arrange returns the sections that have rows, and whether a next page has work other than transfers.
export function arrange(page, allWork) {
  const { query } = page;
  const work = allWork.filter((row) => selects(query, row));
  const queues = new Set(query.paged || query.flat ? [] : work.map((row) => row.queue));
  const transfers = ownTransfers(page).map((t) => transferRow(page, t))
    .filter((row) => row.section !== 'running' || !queues.has(row.transfer.group));
  let moreWork = false;
  const parts = Object.entries(sections).map(([name, { title, rows: limit }]) => {
    if (query.section && query.section !== name) return { rows: [] };
    const compare = orders[query.orderBy]?.compare ?? usualOrders[name];
    const inSection = (rows) => rows.filter((row) => row.section === name);
    const ownWork = inSection(work).sort(compare);
    const shownWork = ownWork.slice(query.skip, query.skip + pageSize);
    const rows = [...shownWork, ...inSection(transfers)].sort(compare);
    moreWork ||= query.paged && ownWork.length > query.skip + pageSize;
    if (query.paged) return { name, title, rows };
    return { name, title, rows: rows.slice(0, limit), more: rows.length > limit || (!query.kind && hasMore(page.lists, name)) };
  });
  return { parts: parts.filter(({ rows }) => rows.length > 0), moreWork };
}
