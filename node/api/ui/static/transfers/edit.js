// The dialog that changes the URL, headers, rate limit or priority of a transfer.

import { call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { fileName } from '../lib/format.js';
import { may } from '../lib/session.js';
import { attemptButton } from '../lib/widgets.js';
import { awaitsRepair, done, lossOf, name, serverOf } from './describe.js';
import { formatRate, headersField, parseHeaders, parseRate, priorityField, rateFieldOf } from './options.js';

const update = 'TransferService/UpdateTransfer';

// How a stopped transfer continues after the change.
export const continuations = {
  PAUSED: { label: 'Resume after saving', method: 'TransferService/ResumeTransfer' },
  FAILED: { label: 'Retry after saving', method: 'TransferService/RetryTransfer' },
};

// needsEdit reports that a server has responded with 403, which a retry alone would repeat.
export function needsEdit(t) {
  const forbidden = t.error?.code === 'http.status' && t.error.webErrorStatus === 'FORBIDDEN';
  return forbidden && mayCorrectURL(t);
}

// The URL and the login of a remote are changed under Remotes.
export function mayCorrectURL(t) {
  const hasOwnURL = !t.source?.remote && !t.destination?.remote && !serverOf(t)?.url.startsWith('file:');
  return t.status === 'FAILED' && hasOwnURL && may(update);
}

export function editButton(page, t) {
  if (!may(update) || t.status === 'COMPLETED' || t.status === 'CANCELED') return null;
  return attemptButton(page, 'Edit', name(t), (label) => edit(page, t, label));
}

async function edit(page, t, label) {
  const stopped = t.status !== 'RUNNING' && t.status !== 'QUEUED';
  const continuation = continuations[t.status];
  const loss = lossOf(t);
  const values = await ask({
    title: label, action: 'Save', text: !stopped && 'To change the URL or the headers, pause the transfer first.',
    fields: [
      ...(stopped ? requestFields(t) : []),
      rateFieldOf(t),
      { ...priorityField, value: t.priority },
      ...(continuation ? [{ name: 'proceed', label: continuation.label, type: 'checkbox', hint: loss && `The transfer ${loss}.`, checked: !loss && (t.status === 'FAILED' || awaitsRepair(t)) }] : []),
    ],
    submit: (entered) => call(update, changes(t, entered)),
  });
  if (!values) return;
  if (values.proceed) await call(continuation.method, { id: t.id });
  page.say(`${label}: done.`);
}

// The fields start empty, because the API never returns headers or the query of a URL.
const requestFields = (t) => [
  {
    name: 'url', label: 'New URL', spellcheck: 'false', autocomplete: 'off', placeholder: serverOf(t)?.url,
    hint: 'Leave empty to keep the URL. Credentials are not sent to another host.',
  },
  mayRename(t) && {
    name: 'nameLater', label: 'Name the file after the new URL', type: 'checkbox', hint: `Otherwise it is saved as ${name(t)}.`,
    checked: name(t) === fileName(t.source.url) && !lossOf(t),
  },
  { ...headersField, hint: 'Each replaces the header of the same name. A name without a value removes the header.' },
].filter(Boolean);

function mayRename(t) {
  const isPlainDownload = t.direction === 'DOWNLOAD' && !t.sync && !t.removeSource && t.mirrors.length === 0;
  const hasBegun = done(t) > 0 || t.attemptHistory.some(({ error }) => !error);
  return isPlainDownload && !hasBegun && /^https?:/i.test(t.source.url);
}

// changes returns a request with only the values that the user has changed.
function changes(t, { url = '', nameLater, headers = '', limitRate, priority }) {
  const parsed = parseHeaders(headers);
  const request = { id: t.id, headers: parsed.filter((header) => header.value), removeHeaders: parsed.filter((header) => !header.value).map((header) => header.name) };
  if (url.trim()) Object.assign(request, { url: url.trim(), nameLater });
  if (limitRate !== formatRate(t.limitRate)) request.limitRate = parseRate(limitRate);
  if (priority !== t.priority) request.priority = priority;
  return request;
}
