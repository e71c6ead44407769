// The content of the dialog New.

import { lossText, previewView } from '../files/preview.js';
import { verbs } from '../files/request.js';
import { field } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { bytes, count } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { nameOf } from '../lib/places.js';
import { scheduleText } from '../lib/schedule.js';
import { may } from '../lib/session.js';
import { ignoreDoubleClick, pathView } from '../lib/widgets.js';
import { scheduleOf } from '../syncs/options.js';
import { fullDestination, offeredPlaces } from './destination.js';
import { isRepeated } from './draft.js';
import { needsDryRun } from './folder.js';
import { pickerView, togglePicker } from './picker.js';

const maxRows = 6; // of the field for URLs
const maxNames = 20; // of selected items or of files from the device

export function view(job) {
  const { draft, problem } = job;
  const { values, fields, kind } = draft;
  const shown = (props) => field({ ...props, problem: problem?.name === props.name && problem.message });
  const [how, deletes] = fields.how;
  return h('form', { novalidate: true, onsubmit: job.submit, oninput: job.input },
    h('header', { class: 'row' },
      h('h2', { id: 'new-title' }, titleOf(draft)),
      h('button', { type: 'button', class: 'quiet push', 'aria-label': 'Close', onclick: job.close }, icon('x'))),
    h('div', { class: 'body' },
      h('fieldset', { class: 'parts', disabled: Boolean(job.status) }, // A dry run must belong to the values that are shown.
        part('From', kind === 'upload' ? chosenFiles(job) : source(job), kind !== 'upload' && 'field-urls'),
        part('To', destination(job), 'field-destination'),
        how && part('How', [choices(how, values), deletes && h('div', { class: 'beside' }, shown(deletes))]),
        how && part('When', h('div', { class: 'inline' }, fields.when.map(shown))),
        how && part('Then', h('div', { class: 'inline' }, fields.then.map(shown))),
        how && h('details', { key: 'more', class: 'more' },
          h('summary', {}, icon('down', 's'), 'More options ',
            h('span', { class: 'soft' }, `· existing files, ${kind === 'folder' ? 'name, filters' : 'checksum, groups'}, rate limit`)),
          h('div', {}, fields.more.map(shown)))),
      job.preview && h('section', { key: 'preview', class: 'preview', tabindex: -1, 'aria-labelledby': 'new-preview' },
        h('div', { class: 'row' }, h('h3', { id: 'new-preview' }, 'Dry run'), h('small', {}, 'Nothing has been changed yet')),
        previewView(job.preview))),
    h('footer', {},
      problem && !problem.name && h('p', { key: 'problem', class: 'bad', role: 'alert', tabindex: -1 }, problem.message),
      h('p', { key: 'status', class: 'soft', role: 'status' }, job.status ?? summaryOf(job, values)),
      h('div', { key: 'buttons', class: 'buttons' }, buttons(job, values))));
}

// The fields of a part without an id have their own labels.
const part = (label, content, id) => h('div', { key: label, class: 'part' },
  id ? h('label', { for: id }, label) : h('span', {}, label), h('div', {}, content));

const isDownload = ({ kind, sources: [first] }) => kind === 'list' || (kind === 'file' && (!first || /^\w+:\/\//.test(first)));

function titleOf(draft) {
  if (draft.kind === 'upload') return 'New upload';
  if (draft.kind === 'file' && draft.sources.length === 0) return 'New';
  return isDownload(draft) ? 'New download' : `New ${draft.values.verb}`;
}

// placeField is a field for a place, with the buttons that fill it.
function placeField(job, tag, props, hint, button) {
  const { name } = props;
  const id = `field-${name}`;
  const problem = job.problem?.name === name && job.problem.message;
  const described = problem && { 'aria-invalid': 'true', 'aria-describedby': `${id}-problem` };
  const browse = {
    type: 'button', class: 'quiet', onclick: () => togglePicker(job, name),
    'aria-label': `Browse for the ${name === 'urls' ? 'source' : name}`, 'aria-expanded': String(job.picker?.name === name),
  };
  return [
    h('div', { class: 'box' },
      h(tag, { ...props, ...described, id, spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off' }),
      button,
      may('PlaceService/ListEntries') && h('button', browse, icon('folder'), h('span', { class: 'wide' }, 'Browse'))),
    problem && h('small', { key: 'problem', id: `${id}-problem`, class: 'bad', role: 'alert' }, problem),
    pickerView(job, name),
    h('label', { key: 'hint', class: 'hint', for: id }, hint),
  ];
}

function nameList(names) {
  const rest = names.length - maxNames;
  return h('ul', { key: 'names', class: 'names' },
    names.slice(0, maxNames).map((name) => h('li', {}, h('bdi', {}, name))), rest > 0 && h('li', {}, `and ${rest.toLocaleString()} more`));
}

function source(job) {
  const { values: { urls }, items } = job.draft;
  const rows = Math.min(maxRows, urls.split('\n').length);
  const device = [
    h('button', { type: 'button', class: 'quiet', 'aria-label': 'Upload files from this device', onclick: (event) => event.currentTarget.nextSibling.click() },
      icon('up'), h('span', { class: 'wide' }, 'Upload')),
    h('input', { type: 'file', multiple: true, hidden: true, onchange: ({ target }) => job.useFiles([...target.files]) }),
  ];
  const hint = items.length > 0 ? `Only ${count(items.length, 'selected item')}:` : 'URLs, one per line, or a folder or remote. You can also drop files here.';
  return [
    placeField(job, 'textarea', { name: 'urls', rows, wrap: 'off', onchange: job.sourceEntered }, hint, device),
    items.length > 0 && nameList(items),
    job.draft.kind !== 'folder' && linkLoader(job),
  ];
}

function linkLoader(job) {
  const { kind, sources } = job.draft;
  const onchange = ({ target }) => {
    const [file] = target.files;
    target.value = ''; // or choosing the same file again would be no change
    if (file) job.loadLinks(file);
  };
  return h('div', { key: 'links', class: 'buttons loader' },
    h('button', { type: 'button', class: 'sm', onclick: ({ target }) => target.nextSibling.click() }, 'Load links from a file …'),
    h('input', { type: 'file', hidden: true, onchange }),
    kind === 'list' && h('small', {}, count(sources.length, 'link')));
}

function chosenFiles(job) {
  const { files } = job.draft;
  const size = files.reduce((sum, file) => sum + file.size, 0);
  return [
    h('div', { key: 'device', class: 'box' }, `${count(files.length, 'file')} from this device, ${bytes(size)}`,
      h('button', { type: 'button', class: 'quiet push', onclick: () => job.useFiles([]) }, 'Clear')),
    nameList(files.map(({ name }) => name)),
  ];
}

function destinationHint({ kind, sources: [first = ''], items, destination: place }) {
  if (kind === 'file') return 'Destination folder, with a final slash if it is new; or the full name of the file.';
  if (kind !== 'folder') return 'Destination folder. It is created if it is missing.';
  const name = first.endsWith('/') && nameOf(first.slice(0, -1));
  const spills = name && items.length === 0 && nameOf(place.replace(/\/$/, '')) !== name;
  if (spills) return `The files go directly into this folder. To keep them in their own, add “${name}” to the path.`;
  return 'Destination folder for the content of the source. It is created if it is missing.';
}

function destination(job) {
  const { draft } = job;
  const full = fullDestination(draft.destination, draft.places);
  const hint = [full && ['The full path is ', pathView(full), '. '], destinationHint(draft)];
  const offer = (place) => h('button', { type: 'button', class: 'sm', onclick: () => job.offer(place) }, h('bdi', {}, place));
  const places = offeredPlaces(draft.places);
  const filledIn = places.length === 1 && draft.destination.startsWith(places[0]);
  return [
    placeField(job, 'input', { name: 'destination' }, hint),
    !filledIn && h('p', { key: 'places', class: 'buttons places' }, places.map(offer)),
  ];
}

function choices({ name, options, value: chosen }, { ifExists }) {
  const card = ([value, { label, purpose }]) => {
    // The options can overrule what the chosen card promises.
    const overruled = value === chosen && name === 'verb' && value !== 'move' && (ifExists === 'OVERWRITE') !== (value === 'sync');
    return h('label', { key: value },
      h('input', { type: 'radio', name, value, checked: value === chosen, 'aria-label': label, 'aria-describedby': `purpose-${value}` }),
      h('b', {}, label),
      h('small', { id: `purpose-${value}` }, overruled ? verbs[value === 'sync' ? 'copy' : 'sync'].purpose : purpose));
  };
  return h('div', { key: name, class: 'choices', role: 'radiogroup', 'aria-label': 'How' }, options.map(card));
}

function summaryOf({ draft, preview }, values) {
  if (draft.kind === 'upload') return 'Keep this tab open during the upload.';
  const destructive = draft.kind === 'folder' && needsDryRun(values);
  if (isRepeated(values)) {
    const text = scheduleText(scheduleOf(values));
    const schedule = text.startsWith('Cron') ? 'as the expression says' : text[0].toLowerCase() + text.slice(1);
    return `Runs ${values.run ? 'now, then ' : ''}${schedule}.${destructive ? ' Scheduled runs have no dry run.' : ''}`;
  }
  if (destructive) return preview ? '' : 'A dry run comes first. It changes nothing.';
  if (values.ifExists === 'OVERWRITE') return 'Existing files are replaced.';
  return `Starts ${values.schedule ? 'at that time' : 'at once'}, and replaces nothing.`;
}

function buttons(job, values) {
  const { draft, preview } = job;
  const cancel = h('button', { key: 'cancel', type: 'button', onclick: job.close }, 'Cancel');
  const main = (text, tone = 'primary') => h('button', { key: 'main', class: tone, onclick: ignoreDoubleClick }, text);
  const hide = h('button', { key: 'cancel', type: 'button', onclick: job.close }, 'Continue in the background');
  if (draft.kind === 'upload') return [job.status ? hide : cancel, main('Upload')];
  if (isDownload(draft)) return [cancel, main('Download')];
  const isFolder = draft.kind === 'folder';
  if (isFolder && needsDryRun(values) && !preview) return [cancel, main('Dry run')];
  const { label } = verbs[values.verb];
  const text = values.run === false || values.startTime ? `Schedule the ${label.toLowerCase()}` : `${label} now`;
  const loss = preview && lossText(preview);
  return [
    cancel,
    isFolder && h('button', { key: 'dry', type: 'button', onclick: job.dryRun }, 'Dry run'),
    loss ? main(`${text}: ${loss}`, 'danger') : main(text),
  ];
}
