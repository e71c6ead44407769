// The form for new downloads.

import { Failure, call } from '../lib/api.js';
import { ask, field } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { count, fileName } from '../lib/format.js';
import { splitLogin } from '../lib/login.js';
import { below, endpoint, isEncoded, knownPlaces, listFolder, mayHaveSecret } from '../lib/places.js';
import { need } from '../lib/session.js';
import { address } from '../lib/widgets.js';
import { trustServer } from '../remotes/hostkey.js';
import { headersField, lines, parseHeaders, parseRate, priorityField, rateField } from './options.js';

const create = 'TransferService/CreateTransfer';
const probeTimeout = 10_000; // ms
const lastDestinationKey = 'godwit-destination';

export const title = () => 'Add downloads';

export async function run(page) {
  need(create, 'add downloads');
  page.places = (await knownPlaces(page.signal)).filter(({ readOnly }) => !readOnly);
  page.ready();
  await page.sleep();
}

export function view(page) {
  const error = page.problem ?? {};
  let shownAtField = false;
  const problem = (...prefixes) => {
    if (!prefixes.some((prefix) => error.field?.startsWith(prefix))) return null;
    shownAtField = true;
    return error.message;
  };
  const onsubmit = (event) => {
    event.preventDefault();
    submit(page, event.target.elements);
  };
  return [
    h('h1', {}, 'Add downloads'),
    h('form', { class: 'add', onsubmit },
      field({ name: 'urls', label: 'URLs, one per line', rows: 4, required: true, spellcheck: 'false', problem: problem('transfer.source') }),
      page.folder && h('p', { key: 'folder' }, h('a', { href: page.folder }, 'Copy the files in the folder')),
      field({
        name: 'destination', label: 'Destination', required: true, value: localStorage.getItem(lastDestinationKey) ?? '', spellcheck: 'false',
        hint: 'A folder, such as /folder/, REMOTE:folder/ or s3://bucket/folder/, or the full name of a single file', problem: problem('transfer.destination'),
      }),
      h('p', { class: 'buttons places' }, page.places.map(placeButton)),
      h('details', {}, h('summary', {}, 'Options'),
        field({ name: 'sha256', label: 'Expected SHA-256', hint: 'Only for a single URL', pattern: '[0-9a-fA-F]{64}', problem: problem('transfer.checksums') }),
        field({ name: 'group', label: 'Transfer group', hint: 'The order and the limit of the group apply', problem: problem('transfer.group') }),
        field({ name: 'completionGroup', label: 'Completion group', hint: 'The group must be open', problem: problem('transfer.completion_group', 'transfer.completionGroup') }),
        field(priorityField),
        field({ name: 'startTime', label: 'Start at', type: 'datetime-local', problem: problem('transfer.start') }),
        field({ ...rateField, problem: problem('transfer.limit') }),
        field({ ...headersField, hint: 'Headers are stored encrypted and never shown', problem: problem('transfer.headers') }),
        field({ name: 'overwrite', label: 'Overwrite existing files', type: 'checkbox' })),
      !shownAtField && error.message && h('p', { class: 'bad', role: 'alert' }, error.message),
      h('p', { class: 'buttons' }, h('button', { class: 'primary', disabled: page.busy === true }, 'Download'))),
  ];
}

function placeButton({ place }) {
  const onclick = ({ target }) => {
    const { destination } = target.form.elements;
    destination.value = place;
    destination.focus();
  };
  return h('button', { type: 'button', onclick }, place);
}

// An escaped slash in a URL must not lead into another folder.
const nameOf = (url) => (isEncoded(url) ? fileName(splitLogin(url).url).replaceAll('/', '_') : url.replace(/^[\w-]+:/, '').split('/').pop());

const destinationOf = (url, place, single) => (single && !/[/:]$/.test(place) ? place : below(place, nameOf(url) || 'index.html'));

// isFolder tells a folder from a web page whose URL ends in a slash.
async function isFolder(url) {
  if (!/[/:]$/.test(url) || mayHaveSecret(url)) return false;
  if (!/^https?:/i.test(url)) return true;
  return listFolder(url, { limit: 0, signal: AbortSignal.timeout(probeTimeout) }).then(({ more }) => more, () => false);
}

function transferOf(url, form, single) {
  if (form.sha256.value && !single) throw new Failure(400, { field: 'transfer.checksums', message: 'A checksum applies to a single URL.' });
  const t = {
    source: endpoint(url), destination: endpoint(destinationOf(url, form.destination.value.trim(), single)),
    group: form.group.value.trim(), completionGroup: form.completionGroup.value.trim(), priority: form.priority.value,
    limitRate: parseRate(form.limitRate.value), ifExists: form.overwrite.checked ? 'OVERWRITE' : 'FAIL', headers: parseHeaders(form.headers.value),
  };
  t.source.headers?.push(...t.headers.splice(0));
  if (form.startTime.value) t.startTime = new Date(form.startTime.value).toISOString();
  if (form.sha256.value) t.checksums = { sha256: form.sha256.value.toLowerCase() };
  return t;
}

// confirmOverwrite names the files that the downloads replace if they exist.
function confirmOverwrite(urls, form) {
  const destinations = urls.map((url) => destinationOf(url, form.destination.value.trim(), urls.length === 1));
  return ask({
    title: `Overwrite ${count(urls.length, 'file')}?`, text: 'Whatever these files hold now is replaced.', action: 'Overwrite', danger: true,
    content: h('ul', { class: 'reasons' }, destinations.map((place) => h('li', {}, h('bdi', {}, place)))),
  });
}

const storable = ({ value }) => (mayHaveSecret(value.trim()) ? '' : value.trim());

async function submit(page, form) {
  const urls = lines(form.urls.value);
  if (form.overwrite.checked && !await confirmOverwrite(urls, form)) return;
  const rejected = [];
  const hostKeys = new Map();
  let created;
  Object.assign(page, { busy: true, problem: undefined, folder: undefined });
  page.draw();
  for (const url of urls) {
    try {
      if (await isFolder(url)) {
        page.folder ??= address('files', 'copy', { from: url, to: storable(form.destination) });
        throw new Failure(400, { field: 'transfer.source', message: `${url} is a folder.` });
      }
      const transfer = transferOf(url, form, urls.length === 1);
      await trustServer(transfer.source, hostKeys);
      await trustServer(transfer.destination, hostKeys);
      created = await call(create, { transfer });
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      rejected.push(url);
      page.problem ??= error;
    }
  }
  page.busy = false;
  if (rejected.length === 0) {
    localStorage.setItem(lastDestinationKey, storable(form.destination));
    location.hash = address('transfers', urls.length === 1 && created.id);
    return;
  }
  // The accepted URLs leave the form, so that they are not added twice.
  form.urls.value = rejected.join('\n');
  if (rejected.length < urls.length) page.problem.message = `Added ${count(urls.length - rejected.length, 'download')}. ${page.problem.message}`;
  page.draw();
}
