// Uploads files from the user's device into a folder. Only a file that the user has confirmed is replaced.

import { Failure, call, send, watch } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { bytes, count, moment } from '../lib/format.js';
import { below, endpoint, findFile } from '../lib/places.js';
import { amount, ended, uploads, why } from '../transfers/describe.js';

const reportInterval = 1000; // ms

// An upload continues while the user looks at other screens.
const { signal } = new AbortController();

// upload reports its progress to say(message, failed), and returns whether any file has arrived. A file that cannot
// be listed counts as absent, and its upload then replaces nothing.
export async function upload(say, folder, files) {
  const items = [];
  for (const file of files) {
    const place = below(folder, file.name);
    items.push({ file, place, existing: await findFile(place, signal) });
  }
  if (!await confirmReplacing(folder, items.filter(({ existing }) => existing))) return false;
  const problems = [];
  const warn = (event) => event.preventDefault();
  window.addEventListener('beforeunload', warn);
  for (const [i, item] of items.entries()) {
    const describe = (verb, progress) => `${verb} ${item.file.name} (${progress}, file ${i + 1} of ${items.length}). Keep this tab open.`;
    let latest = describe('Uploading', bytes(item.file.size));
    say(latest);
    const timer = setInterval(() => say(latest), reportInterval);
    const report = (verb, progress) => { latest = describe(verb, progress); };
    await uploadFile(item, report).catch((error) => problems.push(`${item.file.name}: ${error.message}`));
    clearInterval(timer);
  }
  window.removeEventListener('beforeunload', warn);
  const summary = `Uploaded ${items.length - problems.length} of ${count(items.length, 'file')}.`;
  say(summary, problems.length > 0);
  if (problems.length > 0) ask({ title: summary, content: listView(problems), action: 'Close', required: true });
  return problems.length < items.length;
}

export const listView = (texts) => h('ul', { class: 'reasons' }, texts.map((text) => h('li', {}, h('bdi', {}, text))));

function confirmReplacing(folder, items) {
  if (items.length === 0) return true;
  const describe = ({ existing: { path, size, modTime } }) => [path, size && bytes(size), modTime && `modified ${moment(modTime)}`].filter(Boolean).join(', ');
  const action = `Replace ${count(items.length, 'file')}`;
  return ask({ title: `${action}?`, text: `${folder} already has:`, content: listView(items.map(describe)), action, danger: true });
}

// fetchReporting is fetch that reports the bytes sent, which only XMLHttpRequest can. It waits for a silent server,
// because a large upload should outlast a gap in the network.
const fetchReporting = (onprogress) => (url, { method, headers, body }) => new Promise((resolve, reject) => {
  const request = new XMLHttpRequest();
  request.open(method, url);
  for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
  request.upload.onprogress = ({ loaded }) => onprogress(loaded);
  request.onerror = reject;
  request.onload = () => {
    const challenge = request.getResponseHeader('WWW-Authenticate');
    resolve(new Response(request.response || null, { status: request.status, headers: challenge ? { 'WWW-Authenticate': challenge } : {} }));
  };
  request.send(body);
});

async function uploadFile({ file, place, existing }, report) {
  if (existing && JSON.stringify(existing) !== JSON.stringify(await findFile(place, signal))) {
    throw new Failure(409, { message: 'Not overwritten: the existing file changed after you confirmed.' });
  }
  const transfer = { destination: endpoint(place), upload: { stream: true }, expectedSize: file.size, ifExists: existing ? 'OVERWRITE' : 'FAIL' };
  const created = await call('TransferService/CreateTransfer', { transfer });
  const { id } = created;
  const transport = fetchReporting((sent) => {
    uploads.set(id, sent);
    report('Uploading', amount(created));
  });
  uploads.set(id, 0);
  try {
    await send(`v1/transfers/${id}/content`, { method: 'PUT', type: 'application/octet-stream', body: file, transport });
  } catch (error) {
    await call('TransferService/CancelTransfer', { id, reason: 'the browser could not send the file' }).catch(() => {}); // the first error says more
    uploads.delete(id);
    throw error;
  }
  await completion(id, report).finally(() => uploads.delete(id));
}

async function completion(id, report) {
  for await (const { transfer: t } of watch(`transfers/${id}`, {}, signal)) {
    report('Storing', amount(t) || 'received');
    if (t.status === 'COMPLETED') return;
    if (ended(t)) throw new Failure(409, { message: why(t) || 'The upload was canceled.' });
    if (t.status === 'PAUSED') break;
  }
  throw new Failure(409, { message: 'The file was received, but is not in the folder yet. Follow it under Activity.' });
}
