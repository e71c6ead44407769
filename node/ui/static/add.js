// New downloads.

import { Failure, call } from './api.js';
import { field } from './dialog.js';
import { h } from './dom.js';
import { count, fileName } from './words.js';

const lastPlace = 'godwit-destination';

export const title = () => 'Add downloads';

export async function run(page) {
  page.ready();
  await page.sleep();
}

export function view(page) {
  const wrong = page.problem ?? {};
  let beside = false; // the problem stands at its field
  const problem = (...fields) => {
    if (!fields.some((f) => wrong.field?.startsWith(f))) return null;
    beside = true;
    return wrong.message;
  };
  return [
    h('h1', {}, 'Add downloads'),
    h('form', { class: 'add', onsubmit: (event) => { event.preventDefault(); submit(page, event.target.elements); } },
      field({ name: 'urls', label: 'URLs, one a line', rows: 4, required: true, spellcheck: 'false', problem: problem('transfer.source') }),
      field({
        name: 'destination', label: 'Destination', required: true, value: localStorage.getItem(lastPlace) ?? '', spellcheck: 'false', placeholder: 'file:///srv/files/',
        hint: 'A folder that ends in a slash, or the whole name of one file: file:///folder/ or s3://bucket/folder/', problem: problem('transfer.destination'),
      }),
      h('details', {}, h('summary', {}, 'Options'),
        field({ name: 'sha256', label: 'SHA-256 of the content', hint: 'For one URL', pattern: '[0-9a-fA-F]{64}', problem: problem('transfer.checksums') }),
        field({ name: 'group', label: 'Transfer group', hint: 'Its order and limit apply', problem: problem('transfer.group') }),
        field({ name: 'completionGroup', label: 'Completion group', hint: 'One that is open', problem: problem('transfer.completion_group', 'transfer.completionGroup') }),
        field({ name: 'priority', label: 'Priority', options: [['DEFAULT', 'Default'], ['HIGH', 'High'], ['LOW', 'Low']] }),
        field({ name: 'startTime', label: 'Not before', type: 'datetime-local', problem: problem('transfer.start') }),
        field({ name: 'limitRate', label: 'Limit in MiB a second', type: 'number', min: 0, step: 'any', problem: problem('transfer.limit') }),
        field({ name: 'headers', label: 'Headers, one a line', rows: 2, spellcheck: 'false', hint: 'Name: value. They are kept secret.', problem: problem('transfer.headers') }),
        field({ name: 'overwrite', label: 'Replace files that exist', type: 'checkbox' })),
      !beside && wrong.message && h('p', { class: 'bad', role: 'alert' }, wrong.message),
      h('p', { class: 'buttons' }, h('button', { class: 'primary', disabled: page.busy === true }, 'Download'))),
  ];
}

const lines = (text) => text.split('\n').map((line) => line.trim()).filter(Boolean);

function wanted(url, form, single) {
  const place = form.destination.value.trim();
  const name = fileName(url) || 'index.html';
  const t = {
    source: { url }, destination: { url: place.endsWith('/') || !single ? place.replace(/\/?$/, '/') + (/^s3:/i.test(place) ? name : encodeURIComponent(name)) : place },
    group: form.group.value.trim(), completionGroup: form.completionGroup.value.trim(), priority: form.priority.value,
    limitRate: String(Math.round(form.limitRate.value * 2 ** 20)), ifExists: form.overwrite.checked ? 'OVERWRITE' : 'FAIL',
    headers: lines(form.headers.value).map((line) => ({ name: line.split(':')[0].trim(), value: line.slice(line.indexOf(':') + 1).trim() })),
  };
  if (form.startTime.value) t.startTime = new Date(form.startTime.value).toISOString();
  if (form.sha256.value && single) t.checksums = { sha256: form.sha256.value.toLowerCase() };
  return t;
}

async function submit(page, form) {
  const urls = lines(form.urls.value);
  const refused = [];
  let created;
  Object.assign(page, { busy: true, problem: undefined });
  page.draw();
  for (const url of urls) {
    try {
      created = await call('TransferService/CreateTransfer', { transfer: wanted(url, form, urls.length === 1) });
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      refused.push(url);
      page.problem ??= error;
    }
  }
  page.busy = false;
  if (refused.length === 0) {
    localStorage.setItem(lastPlace, form.destination.value.trim());
    location.hash = urls.length === 1 ? `#/transfers/${encodeURIComponent(created.id)}` : '#/transfers';
    return;
  }
  // Remove accepted URLs.
  form.urls.value = refused.join('\n');
  if (refused.length < urls.length) page.problem.message = `${count(urls.length - refused.length, 'download was', 'downloads were')} added. ${page.problem.message}`;
  page.draw();
}
