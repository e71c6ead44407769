// Reads the members of a group in their current state.

import { call } from '../lib/api.js';
import { observe } from '../lib/rate.js';
import { combined, hasDecided, isRetryOf, roundsOf } from './retries.js';

const maxPage = 1000;
const keptOfID = 100; // characters of a long ID that the ID of its retry has, at least

// gather makes the requests in turn, for about limit transfers each. A transfer that moves on to a later list in the
// meantime is neither missed nor repeated. cut reports that there are more.
async function gather(requests, limit, signal) {
  const byID = new Map();
  let cut = false;
  for (const request of requests) {
    const pageSize = Math.min(limit, maxPage);
    let pageToken = '';
    for (let read = 0; read === 0 || (pageToken && read < limit); read += pageSize) {
      const response = await call('TransferService/ListTransfers', { ...request, pageSize, pageToken }, signal);
      for (const t of response.transfers) byID.set(t.id, t);
      pageToken = response.nextPageToken;
    }
    cut ||= Boolean(pageToken);
  }
  const listed = [...byID.values()];
  for (const t of listed) if (t.status === 'RUNNING') observe(t);
  return { listed, cut };
}

// completionMembers returns the members of a completion group and its retries. If it cannot return all, the failed ones come first.
export async function completionMembers(rounds, limit, signal) {
  const requests = rounds.map(({ id }) => ({ completionGroup: id }));
  const { listed, cut } = await gather(requests, limit, signal);
  listed.sort((a, b) => Date.parse(a.createTime) - Date.parse(b.createTime));
  if (!cut || rounds.at(-1).members.failed === 0) return { listed, cut };
  const { listed: failed } = await gather([{ ...requests.at(-1), statuses: ['FAILED'] }], limit, signal);
  const ids = new Set(failed.map(({ id }) => id));
  return { listed: [...failed, ...listed.filter(({ id }) => !ids.has(id))], cut };
}

// queueMembers returns the unfinished members of a transfer group in the order in which they run, then the failed ones, and then the rest.
export async function queueMembers({ name: group, members: { order } }, limit, signal) {
  const { listed, cut } = await gather([
    { group, statuses: ['IDLE', 'QUEUED', 'RUNNING', 'PAUSED'] },
    { group, statuses: ['FAILED'], orderBy: 'finish_time desc' },
    { group, statuses: ['COMPLETED', 'CANCELED'], orderBy: 'finish_time desc' },
  ], limit, signal);
  const place = new Map(order.map((id, i) => [id, i]));
  listed.sort((a, b) => (place.get(a.id) ?? place.size) - (place.get(b.id) ?? place.size));
  return { listed, cut };
}

const getGroup = (id, signal) => call('CompletionService/GetCompletionGroup', { id }, signal);

// loadOriginal returns the earliest group that still exists and of which id is a retry, or else the group id.
export async function loadOriginal(id, signal) {
  let g = await getGroup(id, signal);
  while (g.parent) {
    const parent = await getGroup(g.parent, signal).catch((error) => {
      if (error.code !== 'completion.not_found') throw error;
    });
    if (!parent || !isRetryOf(g, parent)) break;
    g = parent;
  }
  return g;
}

export const mayHaveRetries = (g) => hasDecided(g) && (g.members.failed > 0 || g.status === 'FAILED');

async function loadRounds(g, signal) {
  if (!mayHaveRetries(g)) return [g];
  const original = g.parent ? g.id.replace(/-r\d+$/, '') : g.id;
  const request = { search: `${original}-r`.slice(0, keptOfID), orderBy: 'create_time desc', pageSize: maxPage };
  const { completionGroups } = await call('CompletionService/ListCompletionGroups', request, signal);
  const rounds = roundsOf(g, completionGroups);
  // A list does not tell whether a group can be retried.
  return rounds.length === 1 ? rounds : rounds.with(-1, await getGroup(rounds.at(-1).id, signal));
}

// loadCurrent combines a completion group with its retries and its members. They are read last, so that the members of
// a group that has ended are in their final state.
export async function loadCurrent(g, limit, signal) {
  const rounds = await loadRounds(g, signal);
  return combined(rounds, await completionMembers(rounds, limit, signal));
}
