// The status of a completion group or a transfer group, and its actions, as Activity and its own screen show them.
// A completion group is combined with its retries.

import { explain } from '../lib/advice.js';
import { call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { count, relative, secondsBetween, sum } from '../lib/format.js';
import { may } from '../lib/session.js';
import { actionButton, attemptButton } from '../lib/widgets.js';
import { done, ended, isScheduled, lossesView, percent, total } from '../transfers/describe.js';
import { hasDecided, missedPolicy } from './retries.js';

const maxChecked = 100; // failed members whose losses are named

export const groupEnded = (g) => g.status === 'DONE' || g.status === 'FAILED';
export const groupCanceled = (g) => g.error?.code === 'task.canceled' && !g.task;
export const finishedMembers = ({ members }) => members.completed + members.failed + members.canceled;

// groupPercent is the progress of a completion group, of which listed are some or all members. If the sizes of all are
// known, it counts bytes. Otherwise each member has an equal share, which its bytes fill.
export function groupPercent(g, listed) {
  const sized = listed.filter((t) => total(t) !== undefined);
  const size = sum(sized, total);
  if (sized.length === g.members.total && size > 0) return (100 * sum(sized, (t) => (ended(t) ? total(t) : done(t)))) / size;
  // The list may be older than the group, and a member that has finished since must not count twice.
  const unfinished = sized.filter((t) => g.members.waitingOn.includes(t.id));
  return (100 * finishedMembers(g) + sum(unfinished, percent)) / Math.max(1, g.members.total);
}

export const isDelivering = (task) => task?.status === 'PENDING' || task?.status === 'RUNNING';

// withTask adds the error and the next attempt of its task to a group, which has only a summary of that task.
export const withTask = (g, task) => ({ ...g, task: g.task && { ...(task?.id === g.task.id && task), ...g.task } });

// undelivered is the status of a task that has failed.
export const undelivered = (task) => (isDelivering(task) ? 'The task is failing' : `Not delivered after ${count(task.attempts, 'attempt')}`);

// nextAttempt says when a task that has failed is tried again, unless it was abandoned.
export function nextAttempt(task) {
  if (!isDelivering(task)) return '';
  const waits = task.status === 'PENDING' && secondsBetween(Date.now(), task.nextAttemptTime) >= 1;
  return waits ? `it will be tried again ${relative(task.nextAttemptTime)}` : 'it is being tried again';
}

// endedTone is the tone of a group that has met its policy, which it can do without some of its members.
export const endedTone = ({ members }) => (members.failed + members.canceled > 0 ? 'attention' : 'completed');

// outcome says once how the members of a group have ended. The error of a missed policy has their numbers too.
export function outcome({ members: { total, completed, failed, canceled }, error, task }) {
  const all = count(total, 'transfer');
  if (error && !task) return explain(error);
  if (failed > 0) return `${failed} of ${all} failed${canceled > 0 ? `, ${canceled} canceled` : ''}`;
  return canceled > 0 ? `${canceled} of ${all} canceled` : `${completed} of ${all} succeeded`;
}

const unfinishedMembers = (g) => g.listed?.filter((t) => !ended(t)) ?? [];

// startTimeOf returns the time for which all unfinished members wait, if there is one.
export function startTimeOf(g) {
  const unfinished = unfinishedMembers(g);
  return unfinished.every(isScheduled) ? unfinished.map((t) => t.startTime).sort()[0] : undefined;
}

function enabledStatus(g) {
  if (startTimeOf(g)) return ['scheduled', 'scheduled', 'Scheduled'];
  const unfinished = g.cut ? [] : unfinishedMembers(g);
  const paused = unfinished.length > 0 && unfinished.every((t) => t.status === 'PAUSED' && t.attention);
  return paused ? ['attention', 'paused', 'Paused'] : ['running', 'running', 'Running'];
}

// completionStatus returns the section, the tone and the status of a completion group.
export function completionStatus(g) {
  const section = (usual) => (g.attention ? 'attention' : usual);
  if (g.status === 'OPEN') return g.autoEnableAfter ? ['scheduled', 'scheduled', 'Open'] : [section('scheduled'), 'idle', 'Not enabled'];
  if (g.status === 'ENABLED') return enabledStatus(g);
  if (groupCanceled(g)) return ['ended', 'canceled', 'Canceled'];
  if (g.task && (g.attention || g.task.status === 'DEAD_LETTER')) return [section('ended'), 'failed', undelivered(g.task)];
  if (isDelivering(g.task) && g.task.error) return ['running', 'attention', undelivered(g.task)];
  if (g.status === 'TRIGGERED' || isDelivering(g.task)) return ['running', 'running', 'Running its task'];
  if (g.status === 'FAILED' && g.task?.status !== 'SUCCEEDED') return [section('ended'), 'failed', 'Failed'];
  return ['ended', endedTone(g), 'Done'];
}

export const enableButton = (page, { id, status }) => status === 'OPEN'
  && actionButton(page, { text: 'Enable', subject: id, method: 'CompletionService/EnableCompletionGroup', request: { id } });

export function deleteButton(page, g) {
  const method = 'CompletionService/DeleteCompletionGroup';
  const text = 'This deletes the record of the group. Its transfers and their files are kept.';
  const remove = async (label) => {
    if (!await ask({ title: `${label}?`, text, action: 'Delete', danger: true })) return;
    for (const { id } of g.rounds) await call(method, { id });
    page.say(`${label}: done.`);
  };
  return may(method) && attemptButton(page, 'Delete', g.id, remove);
}

// canRetry reports whether a retry would fetch a file, or run the task for a member that was retried singly.
function canRetry(g) {
  const last = g.rounds.at(-1);
  if (!hasDecided(last) || groupCanceled(last) || last.members.failed === 0) return false;
  if (missedPolicy(last)) return last.error.reason !== 'no_retry' && (last.policy === 'QUORUM' || g.members.canceled === 0);
  const hasFailed = g.listed?.some((t) => t.status === 'FAILED') ?? true;
  const hasRecovered = g.members.failed + g.members.canceled < last.members.failed + last.members.canceled;
  return hasFailed || (hasRecovered && Boolean(last.task));
}

// retryButton asks first if a failed member would replace or remove a file, as the Retry of that transfer does.
export function retryButton(page, g) {
  const method = 'CompletionService/RetryCompletionGroup';
  const { id } = g.rounds.at(-1);
  const retry = async (label) => {
    const request = { completionGroup: id, statuses: ['FAILED'], pageSize: maxChecked };
    const { transfers, nextPageToken } = await call('TransferService/ListTransfers', request);
    const losses = lossesView(nextPageToken ? null : transfers);
    if (losses && !await ask({ title: `${label}?`, content: losses, action: 'Retry', danger: true })) return;
    await call(method, { id });
    page.say(`${label}: started.`);
  };
  return canRetry(g) && may(method) && attemptButton(page, 'Retry', g.id, retry);
}

// queueStatus returns the section, the tone and the status of a transfer group.
export function queueStatus({ error, paused, members, listed = [] }) {
  if (error) return ['attention', 'failed', 'Failed'];
  if (paused) return ['attention', 'paused', 'Paused'];
  if (members.running > 0) return ['running', 'running', 'Running'];
  if (members.queued > 0) return ['running', 'idle', 'Queued'];
  if (members.total > 0) return ['scheduled', 'scheduled', 'Waiting'];
  if (listed.length === 0) return ['ended', 'idle', 'No unfinished transfers'];
  return ['ended', listed.every((t) => t.status === 'COMPLETED') ? 'completed' : 'attention', 'Done'];
}

// limitOf is the number of members that run at a time, or 0 for any number.
export const limitOf = (g) => (g.behavior === 'SERIALIZED' ? 1 : g.limit);

export function pauseButton(page, { name, paused, members }) {
  const text = paused ? 'Resume' : 'Pause';
  return (paused || members?.total > 0) && actionButton(page, { text, subject: name, method: `GroupService/${text}Group`, request: { name } });
}
