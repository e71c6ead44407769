// The list below From or To in which the user picks a folder, or as the source also a file.

import { Failure } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { icon } from '../lib/icons.js';
import { asFolder, below, byName, listFolder, parent } from '../lib/places.js';
import { empty, ignoreDoubleClick } from '../lib/widgets.js';
import { fullDestination } from './destination.js';

const maxEntries = 1000;

export function togglePicker(job, name) {
  const { draft } = job;
  const [place = ''] = name === 'urls' ? draft.sources : [fullDestination(draft.destination, draft.places) ?? draft.destination];
  job.picker = job.picker?.name === name ? undefined : { name };
  if (job.picker) list(job, name, place === asFolder(place) ? place : parent(place));
  else job.draw();
}

// Without a folder, the picker lists the file roots and remotes.
async function list(job, name, folder) {
  const picker = { name, folder };
  const places = job.draft.places.filter(({ readOnly }) => name === 'urls' || !readOnly);
  job.picker = picker;
  if (!folder) picker.entries = places.map(({ place }) => ({ path: place, dir: true }));
  job.draw();
  job.element.querySelector('.picker').focus(); // The button that had the focus may be gone.
  if (!folder) return;
  try {
    const { entries, more } = await listFolder(folder, { limit: maxEntries, signal: job.closed });
    picker.entries = entries.filter((entry) => !entry.error && !entry.rawPath && (entry.dir || name === 'urls')).sort(byName);
    picker.note = more && `Only the first ${maxEntries.toLocaleString()} names were read. Type the path of another one.`;
  } catch (error) {
    if (!(error instanceof Failure) && !job.closed.aborted) throw error;
    picker.entries = [];
    picker.note = error.code === 'source.not_found' ? 'This folder does not exist yet.' : error.message;
  }
  job.draw();
}

export function pickerView(job, name) {
  if (job.picker?.name !== name) return null;
  const { folder, entries, note } = job.picker;
  const choose = (place, dir) => (event) => {
    ignoreDoubleClick(event);
    if (event.defaultPrevented) return;
    job.set(name, place);
    if (dir) return list(job, name, place);
    togglePicker(job, name);
    return job.focus(name);
  };
  const row = ({ path, dir }) => h('button', { key: path, type: 'button', onclick: choose(below(folder, path), dir) },
    icon(dir ? 'folder' : 'file', 'soft'), h('bdi', {}, path));
  return h('div', { key: 'picker', class: 'picker', tabindex: -1, role: 'group', 'aria-label': `Content of ${folder || 'all places'}` },
    folder && h('button', { key: '..', type: 'button', onclick: choose(parent(folder), true) }, icon('up', 'soft'), 'Up'),
    entries?.map(row) ?? empty('Loading …'),
    (note || entries?.length === 0) && empty(note || 'There is nothing to choose here.'));
}
