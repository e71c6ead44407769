// The counts of a completion group are fixed once it has decided on its task, and a retry moves members to a new group.
// The page shows a group and its retries, which are its rounds, as one group with the current state of the members.

import { sum } from '../lib/format.js';
import { ended } from '../transfers/describe.js';

export const hasDecided = (g) => g.status !== 'OPEN' && g.status !== 'ENABLED';
export const missedPolicy = (g) => Boolean(g.error) && !g.task;

// An older group is the retry of an earlier group with the same ID.
export const isRetryOf = (g, parent) => g.parent === parent.id && Date.parse(g.createTime) >= Date.parse(parent.createTime);

// roundsOf returns a group, followed by its retries among groups.
export function roundsOf(first, groups) {
  const retry = groups.find((g) => isRetryOf(g, first));
  return retry ? [first, ...roundsOf(retry, groups)] : [first];
}

// allRounds returns the rounds of each group that is not itself a round of another.
export function allRounds(groups) {
  const retries = groups.filter((g) => g.parent);
  const originals = groups.filter((g) => !g.parent || !groups.some((other) => isRetryOf(g, other)));
  return originals.map((g) => roundsOf(g, retries));
}

// A group that has missed its policy hands all members to its retry, and any other only the failed ones.
function recordedCounts(rounds) {
  const last = rounds.at(-1);
  const counted = rounds.filter((g) => g === last || !missedPolicy(g));
  return {
    ...last.members,
    total: rounds[0].members.total,
    completed: sum(counted, (g) => g.members.completed),
    canceled: sum(counted, (g) => g.members.canceled),
  };
}

// recount adds what has happened to single members since. The list lacks those whose records are gone.
function recount(recorded, listed, cut) {
  const most = (status) => Math.max(recorded[status], listed.filter((t) => t.status === status.toUpperCase()).length);
  const total = Math.max(recorded.total, listed.length);
  const completed = most('completed');
  const canceled = most('canceled');
  const waitingOn = cut ? recorded.waitingOn : listed.filter((t) => !ended(t)).map((t) => t.id);
  const rest = Math.max(0, total - completed - canceled - waitingOn.length);
  return { total, completed, canceled, waitingOn, failed: Math.min(most('failed'), rest) };
}

// combined has the identity of the first round, and the status and the task of the last. listed are some or all members.
export function combined(rounds, { listed, cut } = {}) {
  const { id, parent, createTime, enableTime } = rounds[0];
  const last = rounds.at(-1);
  const recorded = recordedCounts(rounds);
  const members = listed ? recount(recorded, listed, cut) : recorded;
  const takesOver = last.status === 'OPEN' && Boolean(last.parent); // it then enables itself
  const runsAgain = last.status === 'DONE' && members.failed < recorded.failed && members.waitingOn.length > 0;
  const running = (takesOver || runsAgain) && { status: 'ENABLED', finishTime: undefined };
  return { ...last, id, parent, createTime, enableTime, members, rounds, listed, cut, ...running };
}
