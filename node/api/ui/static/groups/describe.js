// The status of a completion group or a transfer group, and its actions, as Activity and its own screen show them.

import { explain } from '../lib/advice.js';
import { call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { count, relative, secondsBetween } from '../lib/format.js';
import { may } from '../lib/session.js';
import { actionButton, attemptButton } from '../lib/widgets.js';
import { done, ended, lossesView, percent, total } from '../transfers/describe.js';

const maxChecked = 100; // failed members whose losses are named

export const groupEnded = (g) => g.status === 'DONE' || g.status === 'FAILED';
export const groupCanceled = (g) => g.error?.code === 'task.canceled' && !g.task;
export const finishedMembers = ({ members }) => members.completed + members.failed + members.canceled;

const sum = (items, valueOf) => items.reduce((result, item) => result + valueOf(item), 0);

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
export const withTask = (g, task) => ({ ...g, task: g.task && { ...task, ...g.task } });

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

// completionStatus returns the section, the tone and the status of a completion group.
export function completionStatus(g) {
  const section = (usual) => (g.attention ? 'attention' : usual);
  if (g.status === 'OPEN') return g.autoEnableAfter ? ['scheduled', 'scheduled', 'Open'] : [section('scheduled'), 'idle', 'Not enabled'];
  if (g.status === 'ENABLED') return ['running', 'running', 'Running'];
  if (groupCanceled(g)) return ['ended', 'canceled', 'Canceled'];
  if (g.task && (g.attention || g.task.status === 'DEAD_LETTER')) return [section('ended'), 'failed', undelivered(g.task)];
  if (isDelivering(g.task) && g.task.error) return ['running', 'attention', undelivered(g.task)];
  if (g.status === 'TRIGGERED' || isDelivering(g.task)) return ['running', 'running', 'Running its task'];
  if (g.status === 'FAILED' && g.task?.status !== 'SUCCEEDED') return [section('ended'), 'failed', 'Failed'];
  return ['ended', endedTone(g), 'Done'];
}

export const groupButton = (page, { id }, text, confirm) => actionButton(page, {
  text, subject: id, method: `CompletionService/${text}CompletionGroup`, request: { id }, confirm,
});

// retryButton asks first if a failed member would replace or remove a file, as the Retry of that transfer does.
export function retryButton(page, g) {
  const method = 'CompletionService/RetryCompletionGroup';
  const retry = async (label) => {
    const request = { completionGroup: g.id, statuses: ['FAILED'], pageSize: maxChecked };
    const { transfers, nextPageToken } = await call('TransferService/ListTransfers', request);
    const losses = lossesView(nextPageToken ? null : transfers);
    if (losses && !await ask({ title: `${label}?`, content: losses, action: 'Retry', danger: true })) return;
    await page.act(label, method, { id: g.id });
  };
  return groupEnded(g) && !groupCanceled(g) && g.members.failed > 0 && may(method) && attemptButton(page, 'Retry', g.id, retry);
}

// queueStatus returns the section, the tone and the status of a transfer group.
export function queueStatus({ error, paused, members }) {
  if (error) return ['attention', 'failed', 'Failed'];
  if (paused) return ['attention', 'paused', 'Paused'];
  if (members.running > 0) return ['running', 'running', 'Running'];
  if (members.queued > 0) return ['running', 'idle', 'Queued'];
  return members.total > 0 ? ['scheduled', 'scheduled', 'Waiting'] : ['ended', 'idle', 'No unfinished transfers'];
}

// limitOf is the number of members that run at a time, or 0 for any number.
export const limitOf = (g) => (g.behavior === 'SERIALIZED' ? 1 : g.limit);

export function pauseButton(page, { name, paused }) {
  const text = paused ? 'Resume' : 'Pause';
  return actionButton(page, { text, subject: name, method: `GroupService/${text}Group`, request: { name } });
}
