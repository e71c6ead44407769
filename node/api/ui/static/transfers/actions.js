// Buttons that change the status of one transfer or of many.

import { call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { bytes, count } from '../lib/format.js';
import { may } from '../lib/session.js';
import { done, ended, lossesView, name } from './describe.js';

// fits reports whether an action applies to a transfer. Actions that cannot be undone have a
// warning, and confirm is the text of the button below it. Those with runs let a transfer proceed.
const actions = {
  Start: { fits: (t) => t.status === 'IDLE' && !t.upload?.stream, runs: true },
  Pause: { fits: (t) => t.status === 'RUNNING' || t.status === 'QUEUED' },
  Resume: { fits: (t) => t.status === 'PAUSED', runs: true },
  Retry: { fits: (t) => t.status === 'FAILED', runs: true },
  Acknowledge: { fits: (t) => ended(t) && Boolean(t.attention) },
  Cancel: {
    fits: (t) => !ended(t), fields: [{ name: 'reason', label: 'Reason (optional)', maxlength: 200 }], confirm: 'Cancel permanently',
    warning: (transfers) => `The partial data${transfers ? ` (${bytes(transfers.reduce((sum, t) => sum + done(t), 0))})` : ''} will be deleted.`,
  },
  Delete: { fits: ended, confirm: 'Delete', warning: () => 'This deletes the record, and the partial data of a failed transfer. A completed file is kept.' },
};

// buttons offers the actions that fit at least one of the transfers, or all actions for a filter.
export function buttons(page, transfers, { names = Object.keys(actions), filter, onDone } = {}) {
  const offered = (action) => may(`TransferService/${action}Transfer`) && (filter || transfers.some(actions[action].fits));
  return names.filter(offered).map((action) => h('button', {
    key: action,
    class: actions[action].confirm && 'danger',
    'aria-label': transfers.length === 1 && !filter && `${action} ${name(transfers[0])}`,
    onclick: () => page.attempt(action, () => act(page, action, filter ? null : transfers.filter(actions[action].fits), { filter, onDone })),
  }, action));
}

const bulk = (request) => call('TransferService/BulkTransfers', request);

async function act(page, action, transfers, { filter, onDone }) {
  const { warning, fields, confirm, runs } = actions[action];
  const request = { action: action.toUpperCase(), ...(filter ? { filter } : { ids: transfers.map((t) => t.id) }) };
  const matched = filter ? (await bulk({ ...request, dryRun: true })).matched : transfers.length;
  const subject = transfers?.length === 1 ? name(transfers[0]) : count(matched, 'transfer');
  const losses = runs && lossesView(transfers);
  const values = filter || confirm || losses
    ? await ask({ title: `${action} ${subject}?`, text: warning?.(transfers), content: losses, fields, action: confirm ?? action, danger: Boolean(confirm || losses) }) : {};
  if (!values) return;
  const { changed, refused } = await bulk({ ...request, ...values });
  onDone?.();
  const problems = new Set(Object.values(refused).map((error) => error.message));
  page.say([`${action}: ${changed} of ${matched} done.`, ...problems].join(' '), problems.size > 0);
  if (action === 'Delete' && changed > 0 && page.id) location.hash = '#/activity';
}
