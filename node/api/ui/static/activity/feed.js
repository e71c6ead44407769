// Keeps the data of Activity current. A list is read again when the summary has changed, when some of its work runs
// or is due, and when the user has acted or come back. Syncs and groups change without the summary, and nodes list
// them from memory, so they are also polled. Warm sets are not, because their list is read from the state store.

import { finishedMembers, isDelivering, withTask } from '../groups/describe.js';
import { completionMembers, queueMembers } from '../groups/load.js';
import { allRounds, combined } from '../groups/retries.js';
import { Failure, call, connectionLost, read, watch } from '../lib/api.js';
import { loadModule } from '../lib/page.js';
import { observe } from '../lib/rate.js';
import { may } from '../lib/session.js';
import { namespaceSource, showsNamespaces } from './namespaces.js';
import { listsOf } from './query.js';

const tick = 200; // ms between two looks at whether a list is due
const absence = 10_000; // ms after which a user's input counts as coming back
const idlePoll = 10_000; // ms between two reads of syncs and groups that are at rest
const maxPause = 4000; // ms after a slow read, which may only have waited for one silent node
const maxWork = 1000; // of each kind, which is the largest page of the API
const maxMembers = 100;
const maxMeasured = 10; // completion groups whose members are listed

// The lists of syncs and groups, by the field of their response.
const workLists = {
  syncs: 'SyncService/ListSyncs',
  completionGroups: 'CompletionService/ListCompletionGroups',
  groups: 'GroupService/ListGroups',
};
const listTasks = 'TaskService/ListTasks';
const listWarmSets = 'WarmService/ListWarmSets';

// follow loads the data into the page until a request fails.
export async function follow(page) {
  page.changes = 0;
  page.unfolded ??= new Map(); // the filters of groups, by the key of their row
  page.parts ??= new Map();
  noticeUser(page);
  const loaded = new Set();
  const done = (source) => {
    if (!loaded.has(source) && loaded.add(source).size === sources.length) page.ready();
    page.changed();
  };
  // The lists are read after the first summary, so that each later change shows in another summary.
  const messages = watch('summary', {}, page.signal);
  await readSummary(page, messages);
  const tasks = [followSummary(page, messages), ...sources.map((source) => keepCurrent(page, source, done))];
  // Large reports take long to read, so the other results do not wait for them.
  if (page.query.search) tasks.push(keepCurrent(page, fileSource, () => page.changed()));
  if (showsNamespaces()) tasks.push(keepCurrent(page, namespaceSource, () => page.changed()));
  await Promise.race(tasks);
}

const countsOf = (summary) => JSON.stringify([summary?.transfers, summary?.attentionCodes, summary?.incomplete]);

async function readSummary(page, messages) {
  let summary;
  while (!summary) {
    const { value, done } = await messages.next();
    if (done) throw connectionLost();
    summary = value.summary;
  }
  if (countsOf(summary) !== countsOf(page.summary)) page.changes++;
  page.summary = summary;
}

async function followSummary(page, messages) {
  for (;;) {
    await readSummary(page, messages);
    page.changed();
  }
}

function noticeUser(page) {
  let last = Date.now();
  const notice = () => {
    if (Date.now() - last < absence) return;
    last = Date.now();
    page.changes++;
  };
  for (const type of ['focus', 'pointermove', 'pointerdown', 'keydown']) window.addEventListener(type, notice, { signal: page.signal });
}

// keepCurrent loads a source whenever it may have changed. A slow server is asked less often.
async function keepCurrent(page, source, done) {
  const { signal } = page;
  for (let outdated = true; ;) {
    const { changes, reloads } = page;
    const start = Date.now();
    await source.load(page, outdated, signal);
    done(source);
    const took = Date.now() - start;
    const earliest = start + Math.max(source.interval(page), took + Math.min(3 * took, maxPause));
    const due = source.due(page);
    do {
      await new Promise((resolve) => { setTimeout(resolve, tick); });
      signal.throwIfAborted();
      outdated = page.changes !== changes || page.reloads !== reloads;
    } while (page.reloads === reloads && (Date.now() < earliest || (!outdated && Date.now() < due)));
  }
}

async function listTransfers(request, signal) {
  const list = await read('transfers', request, signal);
  for (const t of list.transfers) if (t.status !== 'IDLE') observe(t);
  return list;
}

const membership = (list) => list?.transfers.map((t) => t.id + t.status).join();

// While only progress changes, loadTransfers reads just the list with the running transfers.
async function loadTransfers(page, outdated, signal) {
  const [[first, request], ...others] = Object.entries(listsOf(page.query));
  const lists = { ...page.lists, [first]: await listTransfers(request, signal) };
  if (outdated || membership(lists[first]) !== membership(page.lists[first]) || !lists[first].transfers.some(isRunning)) {
    await Promise.all(others.map(async ([name, other]) => { lists[name] = await listTransfers(other, signal); }));
  }
  page.lists = lists;
}

const isRunning = (t) => t.status === 'RUNNING';

function transfersDue(page) {
  const transfers = Object.values(page.lists).flatMap((list) => list.transfers);
  if (transfers.some(isRunning)) return 0;
  return Math.min(...transfers.map((t) => Date.parse(t.retryTime)).filter((time) => time > Date.now()));
}

// The page searches in a complete list itself, because it also knows titles and the names of remotes.
async function listWork(field, search, signal) {
  if (!may(workLists[field])) return { [field]: [] };
  const request = { pageSize: maxWork, orderBy: 'create_time desc' };
  const newest = await call(workLists[field], request, signal);
  return search && newest.nextPageToken ? call(workLists[field], { ...request, search }, signal) : newest;
}

async function loadWork(page, _, signal) {
  const responses = await Promise.all(Object.keys(workLists).map((field) => listWork(field, page.query.search, signal)));
  const { tasks } = may(listTasks) ? await call(listTasks, { pageSize: maxWork, needsAttention: true }, signal) : { tasks: [] };
  const work = Object.assign({ tasks }, ...responses);
  work.completionGroups = await currentGroups(await withFailingTasks(work.completionGroups, signal), signal);
  page.work = { ...page.work, ...work };
  page.workIsCut = responses.some((response) => response.nextPageToken);
  for (const sync of page.work.syncs.filter(isRunning)) observe(sync);
}

// withFailingTasks lets groups tell why their tasks fail. A task needs no attention after its first failure, so that list lacks it.
async function withFailingTasks(groups, signal) {
  if (!may(listTasks) || !groups.some(({ task }) => isDelivering(task) && task.attempts > 0)) return groups;
  const { tasks } = await call(listTasks, { pageSize: maxWork, statuses: ['PENDING', 'RUNNING'] }, signal);
  const byID = new Map(tasks.map((task) => [task.id, task]));
  return groups.map((g) => withTask(g, byID.get(g.task?.id)));
}

// currentGroups combines groups with their retries. It lists the members of the newest ones that run, because no other list
// has the sizes of their finished members, and of those with failed members, which may have been retried singly.
function currentGroups(groups, signal) {
  const all = allRounds(groups);
  const running = all.filter((rounds) => rounds.at(-1).status === 'ENABLED');
  const failed = all.filter((rounds) => rounds.at(-1).members.failed > 0 && rounds[0].members.total <= maxMembers);
  const measured = [...new Set([...running, ...failed])].slice(0, maxMeasured);
  const current = async (rounds) => combined(rounds, measured.includes(rounds) ? await completionMembers(rounds, maxMembers, signal) : {});
  return Promise.all(all.map(current));
}

async function loadWarmSets(page, _, signal) {
  const { warmSets } = may(listWarmSets) ? await call(listWarmSets, { pageSize: maxWork }, signal) : { warmSets: [] };
  page.work = { ...page.work, warmSets };
}

const nextRun = ({ nextRunTime, paused }) => (nextRunTime && !paused ? Date.parse(nextRunTime) : Infinity);

// A group changes without its members while it delivers its task, at growing intervals.
function groupDue(g) {
  const { status, members, task, listed } = g;
  if (listed?.some(isRunning)) return 0;
  const finished = finishedMembers(g) === members.total;
  const delivering = status === 'TRIGGERED' || (status === 'ENABLED' && finished) || isDelivering(task);
  return delivering ? Date.now() + 1000 * (task?.attempts ?? 0) ** 2 : Infinity;
}

const workDue = ({ work }) => Math.min(
  Date.now() + idlePoll,
  ...work.syncs.map((sync) => (isRunning(sync) ? 0 : nextRun(sync))),
  ...work.completionGroups.map(groupDue));

const warmSetsDue = ({ work }) => Math.min(...work.warmSets.map((set) => (set.running ? 0 : nextRun(set))));

// Above 100 items the interval grows, so that many cost the server no more than few.
const intervalOf = (fields) => ({ work }) => {
  const items = fields.reduce((sum, field) => sum + work[field].length, 0);
  return 2000 * Math.max(1, items / 100);
};

async function loadMembers({ work }, { completionGroup, group }, signal) {
  if (group) return queueMembers(await call('GroupService/GetGroup', { name: group }, signal), maxMembers, signal);
  const g = work.completionGroups.find(({ id }) => id === completionGroup);
  return g ? completionMembers(g.rounds, maxMembers, signal) : { listed: [] };
}

async function loadParts(page, _, signal) {
  const parts = new Map();
  await Promise.all([...page.unfolded].map(async ([key, filter]) => {
    try {
      parts.set(key, (await loadMembers(page, filter, signal)).listed);
    } catch (error) {
      if (!(error instanceof Failure) || error.transient) throw error;
      page.unfolded.delete(key); // the group was deleted
    }
  }));
  page.parts = parts;
}

const partsDue = ({ parts }) => ([...parts.values()].some((listed) => listed.some(isRunning)) ? 0 : Infinity);

async function loadFiles(page, _, signal) {
  const { findFiles, fileRow } = await loadModule('./activity/files.js'); // only a search needs this code
  if (!page.work?.syncs) return;
  const found = await findFiles(page.work.syncs, page.query.search, signal);
  page.files = found.map((file) => fileRow(page, file));
}

// interval is the least time between two loads, and due the time of the next load if nothing else changes.
const sources = [
  { load: loadTransfers, interval: () => 1000, due: transfersDue },
  { load: loadWork, interval: intervalOf(Object.keys(workLists)), due: workDue },
  { load: loadWarmSets, interval: intervalOf(['warmSets']), due: warmSetsDue },
  { load: loadParts, interval: () => 1000, due: partsDue },
];
const fileSource = { load: loadFiles, interval: ({ files }) => (files ? 2000 : 0), due: () => 0 };
