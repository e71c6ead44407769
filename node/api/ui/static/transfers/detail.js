// One transfer: the reason for its status, its stored bytes, its history, and what happens next.

import { loadCurrent, mayHaveRetries } from '../groups/load.js';
import { firstMembers } from '../groups/members.js';
import { combined } from '../groups/retries.js';
import { groupSteps, loadTask, notificationSteps, taskStep } from '../groups/steps.js';
import { asSentence } from '../lib/advice.js';
import { Failure, call, watch } from '../lib/api.js';
import { speedChart } from '../lib/chart.js';
import { card, dateText, figures, head, labelLinks, panel, remarks, split, step, steps, timeText } from '../lib/detail.js';
import { h } from '../lib/dom.js';
import { bytes, callerText, capitalized, duration, lower, secondsBetween, speed } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { nodes } from '../lib/nodes.js';
import { folderOf, placeOf } from '../lib/places.js';
import { history, observe, rate } from '../lib/rate.js';
import { address, facts, link, pathView, statusIcon } from '../lib/widgets.js';
import { buttons } from './actions.js';
import { bytesChart, timelineChart } from './charts.js';
import { awaitsRepair, destination, done, ended, explainError, isUploading, isVerified, name, percent, sending, statusBadge, statusOf, timeLeft, total, waitText } from './describe.js';
import { downloadButton } from './download.js';
import { editButton, needsEdit } from './edit.js';
import { historyTable, spansOf } from './history.js';
import { loginForm } from './login.js';

const explainInterval = 3000; // ms, while the transfer runs
const checksumNames = { sha256: 'SHA-256', sha512: 'SHA-512', sha384: 'SHA-384', sha1: 'SHA-1', md5: 'MD5', crc64nvme: 'CRC-64' };

export const title = (page) => name(page.transfer);

export async function run(page) {
  page.watchTime = Date.now();
  await explain(page);
  page.ready();
  await Promise.race([followTransfer(page), followGroup(page)]);
}

function take(page, t) {
  page.transfer = t;
  observe(t);
  page.changed();
}

async function explain(page) {
  const response = await call('TransferService/ExplainTransfer', { id: page.id }, page.signal);
  page.reasons = response.reasons;
  take(page, response.transfer);
}

async function followTransfer(page) {
  if (ended(page.transfer)) return page.sleep();
  let explained = explanationKey(page.transfer);
  for await (const { transfer: t } of watch(`transfers/${encodeURIComponent(page.id)}`, {}, page.signal)) {
    take(page, t);
    if (explanationKey(t) !== explained) {
      explained = explanationKey(t);
      await explain(page);
    }
  }
}

// explanationKey changes whenever the explanation may have changed.
const explanationKey = (t) => [t.status, t.error?.message, t.owner?.node, t.status === 'RUNNING' && Math.floor(Date.now() / explainInterval)].join();

// followGroup keeps the completion group current. It never returns, because the transfer decides when the screen reloads.
async function followGroup(page) {
  const id = page.transfer.completionGroup;
  try {
    for await (const group of id ? watch(`completions/${encodeURIComponent(id)}`, {}, page.signal) : []) {
      const current = mayHaveRetries(group) ? await loadCurrent(group, firstMembers, page.signal) : combined([group]);
      await loadTask(page, current.task?.id);
      page.group = current;
      page.changed();
    }
  } catch (error) {
    if (!(error instanceof Failure) || error.transient) throw error; // otherwise the group was deleted
  }
  return new Promise(() => {});
}

export function view(page) {
  const t = page.transfer;
  const takeover = spansOf(t).findLast(({ takenFrom }) => takenFrom);
  const withNodes = nodes.length > 1 || Boolean(takeover);
  const tags = [
    statusBadge(t),
    isVerified(t) && h('span', { class: 'tag ok', title: 'The content matched its expected checksum when it arrived' }, icon('shield', 's'), 'Verified'),
    withNodes && !ended(t) && t.owner && h('span', { class: 'tag soft' }, `on ${t.owner.node}`),
    takeover && h('span', { class: 'tag move' }, icon('hop', 's'), `Taken over from ${takeover.takenFrom.node}`),
  ];
  const route = [capitalized(t.kind), folderOf(sourceOf(t)), folderOf(destinationOf(t))];
  return [
    head({ name: name(t), tags, route, buttons: [downloadButton(page, t), editButton(page, t), buttons(page, [t])] }),
    split(
      [loginForm(page, t), progress(page, t), timeline(t, withNodes), speeds(page, t)],
      [next(page, t), details(t, withNodes)]),
  ];
}

const sourceOf = (t) => (t.upload?.spooled ? '' : placeOf(t.source));
const destinationOf = (t) => placeOf({ ...t.destination, url: destination(t) });

// arrivalOf is the time at which a running transfer is expected to end, if there is a useful estimate.
function arrivalOf(t) {
  const current = rate(t);
  return timeLeft(t, current) ? Date.now() + ((total(t) - done(t)) / current) * 1000 : undefined;
}

const repeatsWarning = (t, reason) => t.warnings.some(({ code }) => reason.endsWith(`[${code}]`));

// reasons replaces those of the server that may advise commands. The history has the whole message of an error.
function reasons(page, t) {
  if (isUploading(t)) return ['Keep this tab open until the file is sent.'];
  if (t.status === 'IDLE') return [t.upload?.spooled ? 'The transfer is waiting for its content.' : 'The transfer has not been started.'];
  if (t.skipped) return ['Nothing was fetched, because the destination exists.'];
  if (t.status === 'COMPLETED') return page.reasons.slice(1).filter((reason) => !repeatsWarning(t, reason)); // the first one repeats the status
  const local = page.reasons.map((reason) => (reason === t.waitReason ? waitText(t) : reason));
  if (!t.error) return local;
  if (awaitsRepair(t)) return [explainError(t), 'Correct the URL or the credentials, and resume the transfer.'];
  if (needsEdit(t)) return [explainError(t), 'If the link has expired or needs a login, choose Edit and enter a new URL or headers.'];
  return local.map((reason) => (reason.endsWith(`[${t.error.code}]`) ? `last failure: ${explainError(t)}` : reason));
}

function amountLabel(t) {
  if (t.status === 'CANCELED') return 'Canceled at'; // its partial data is deleted
  return sending(t) || isUploading(t) ? 'Sent' : 'Stored';
}

function progress(page, t) {
  const current = rate(t);
  const repeated = Number(t.progress?.bytesOnWire ?? 0) - done(t);
  const amount = total(t) === undefined ? [bytes(done(t))] : [`${percent(t)}%`, `${bytes(done(t))} of ${bytes(total(t))}`];
  return h('section', { key: 'progress', class: 'card pad note' },
    figures([
      [amountLabel(t), ...amount],
      ['Speed', current !== undefined && speed(current)],
      ['Time left', timeLeft(t, current)],
      ['Took', t.finishTime && duration(secondsBetween(t.createTime, t.finishTime))],
      ['Transferred twice', t.status === 'COMPLETED' && repeated > 0 && bytes(repeated)],
      ['Restarts', t.progress?.restarts > 0 && String(t.progress.restarts)],
    ]),
    bytesChart(t),
    remarks(reasons(page, t).map(asSentence), t.status === 'RUNNING' && 'soft'),
    remarks(t.warnings.map(({ message }) => message), 'warn'));
}

function timeline(t, withNodes) {
  const chart = timelineChart(t, arrivalOf(t), withNodes);
  const beside = chart && h('small', {}, withNodes ? 'Stored bytes, and who fetched them' : 'Stored bytes over time');
  return panel({ kind: 'history', title: withNodes ? 'Timeline by node' : 'History', beside }, chart, historyTable(t, withNodes));
}

// speeds covers the time since this screen began to watch the transfer. An earlier gap would look like a standstill.
function speeds({ watchTime }, t) {
  const rates = history(t).slice(-1 - Math.floor((Date.now() - watchTime) / 1000));
  const peak = Math.max(...rates);
  if (ended(t) || rates.length < 3 || !(peak > 0)) return null;
  const all = rates.map((value, i) => ({ time: Date.now() - (rates.length - 1 - i) * 1000, rate: value }));
  const samples = all.slice(rates.findIndex((value) => value > 0)); // the first rates are unknown, not zero
  const label = `In the last ${duration(rates.length - 1)}, with a peak of ${speed(peak)}`;
  return panel({ kind: 'speeds', title: 'Speed', beside: h('small', {}, label) }, speedChart({ label, samples }));
}

// fileStep says how the file itself ends. Until then, a transfer has only the checksums that were declared.
function fileStep(t) {
  const outcomes = { COMPLETED: 'This file has arrived', FAILED: 'This file has failed', CANCELED: 'This file was canceled' };
  if (ended(t)) return step(statusIcon(lower(t.status)), t.skipped ? 'This file was skipped' : outcomes[t.status], dateText(t.finishTime));
  const declared = Object.keys(checksumNames).find((kind) => t.checksums?.[kind]);
  const arrival = arrivalOf(t);
  return step(statusIcon(statusOf(t)[0]), declared ? 'This file is verified' : 'This file arrives',
    declared && `against its ${checksumNames[declared]} checksum`,
    arrival && `at about ${timeText(arrival)}`,
    t.removeSource && 'Then its source is removed.',
    awaitsRepair(t) && t.attentionDeadline && `It fails ${dateText(t.attentionDeadline)} unless it is resumed.`);
}

// noticeOf returns the values for the messages of a transfer.
function noticeOf(t) {
  const { id, status } = t;
  if (!ended(t)) return { id, total: 1 };
  const succeeded = status === 'COMPLETED';
  const error = succeeded ? '' : t.error?.message ?? '';
  return { id, total: 1, completed: 0, failed: 0, canceled: 0, [lower(status)]: 1, succeeded, status, error };
}

function next({ group, task }, t) {
  const following = [
    taskStep(t, 'when this transfer has finished, with any outcome'),
    notificationSteps(t.notifications, noticeOf(t)),
    group && groupSteps(group, task, t.id),
  ].flat(2).filter(Boolean);
  if (ended(t) && following.length === 0) return null;
  const over = ended(t) && !['OPEN', 'ENABLED', 'TRIGGERED'].includes(group?.status);
  return card(over ? 'What happened next' : 'What happens next', steps(fileStep(t), following));
}

function details(t, withNodes) {
  const linkTo = (section, id) => id && link(address(section, id), id);
  const checksums = Object.entries(checksumNames).map(([kind, label]) => [label, t.checksums?.[kind] && h('code', {}, t.checksums[kind])]);
  const entries = facts([
    ['Source', pathView(sourceOf(t))],
    ['Mirrors', t.mirrors.length > 0 && t.mirrors.map((mirror) => h('div', {}, pathView(placeOf(mirror))))],
    ['Destination', pathView(destinationOf(t))],
    ...checksums,
    ['Sync', linkTo('syncs', t.sync)],
    ['Transfer group', linkTo('groups', t.group)],
    ['Completion group', linkTo('sets', t.completionGroup)],
    ['Node', withNodes && ended(t) && t.attemptHistory.at(-1)?.node],
    ['Connections', t.connections],
    ['Priority', t.priority !== 'DEFAULT' && lower(t.priority)],
    ['Rate limit', t.limitRateSchedule || (Number(t.limitRate) > 0 && speed(t.limitRate))],
    ['Shared limit', t.totalRate],
    ['Labels', labelLinks(t.labels, (labels) => ({ labels }))],
    ['Error code', t.error?.code],
    ['Created', dateText(t.createTime) + (t.createdBy && ` by ${callerText(t.createdBy, t.createdByUser)}`)],
    ['ID', h('code', {}, t.id)],
  ]);
  return card('Details', entries, lastResponse(t));
}

const lastResponse = ({ response }) => response && h('details', {},
  h('summary', {}, `Last response from the server: ${response.statusCode}`),
  facts(response.headers.map((header) => [header.name, header.value])));
