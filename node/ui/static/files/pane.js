// One side of the file browser: the entries of a folder, or without a place the file roots and remotes.

import { needsLogin } from '../lib/advice.js';
import { Failure } from '../lib/api.js';
import { $, h } from '../lib/dom.js';
import { bytes } from '../lib/format.js';
import { splitLogin, takesLogin } from '../lib/login.js';
import { asFolder, below, endpoint, listFolder, mayHaveSecret, parent } from '../lib/places.js';
import { may } from '../lib/session.js';
import { address, empty, ignoreDoubleClick, when } from '../lib/widgets.js';
import { editRemote } from '../remotes/edit.js';
import { saveButton } from '../transfers/download.js';
import { upload } from './upload.js';

const pageSize = 200; // entries

class Pane {
  place = '';
  selected = new Set(); // paths of entries
  #side;
  #label;
  #starts = []; // for each page after the first, the path that precedes it
  #listing; // undefined while it loads
  #request; // the latest; responses to others are dropped

  // side is the parameter of the address that holds the place.
  constructor(side, label) {
    this.#side = side;
    this.#label = label;
  }

  // load keeps a failure in the pane, so that the other pane remains usable.
  async load(page) {
    const place = asFolder(page.params.get(this.#side) ?? '');
    if (place !== this.place) {
      this.place = place;
      this.selected.clear();
      this.#starts = [];
      this.#listing = undefined;
    }
    if (!place) return;
    const request = { limit: pageSize, after: this.#starts.at(-1), signal: page.signal };
    this.#request = request;
    const listing = await listFolder(place, request).catch((error) => {
      if (!(error instanceof Failure) && !request.signal.aborted) throw error;
      return { error };
    });
    if (request !== this.#request || request.signal.aborted) return;
    this.#listing = listing;
    page.draw();
  }

  view(page, selectable) {
    const label = this.#label;
    const onsubmit = (event) => {
      event.preventDefault();
      this.#enter(page, event.target.elements[this.#side].value);
    };
    return h('section', { id: this.#side, class: 'pane' },
      h('div', { class: 'heading' }, h('h2', {}, label), this.#uploadButton(page)),
      h('form', { onsubmit },
        h('button', { type: 'button', 'aria-label': `Up from the ${label.toLowerCase()}`, disabled: !this.place, onclick: () => this.#enter(page, parent(this.place)) }, '↑ Up'),
        h('input', { name: this.#side, 'aria-label': label, value: this.place, placeholder: 'Path, REMOTE:PATH or URL', spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off' }),
        h('button', { 'aria-label': `Open the ${label.toLowerCase()}` }, 'Open')),
      h('small', { class: 'whole-path' }, h('bdi', {}, this.place)),
      h('div', { class: 'entries', tabindex: 0, role: 'region', 'aria-label': `${label} folder` }, this.place ? this.#folder(page, selectable) : this.#places(page)),
      selectable && this.#selectors(page),
      this.#pager(page));
  }

  // typed returns the place in the field, which need not have been opened.
  get typed() {
    const place = asFolder($(`#${this.#side} form input`).value.trimStart());
    return place === this.place.replace(/[\r\n]/g, '') ? this.place : place; // a field drops line breaks
  }

  #address(page, place) {
    return address('files', null, { ...Object.fromEntries(page.params), [this.#side]: place });
  }

  #enter(page, text) {
    const place = asFolder(text.trimStart());
    if (refuseSecret(page, place)) return;
    if (place === this.place) this.#turnTo(page, []);
    else location.assign(this.#address(page, place));
  }

  #turnTo(page, starts) {
    this.#starts = starts;
    this.#listing = undefined;
    page.draw();
    this.load(page);
  }

  #link(page, place, text) {
    const onclick = (event) => {
      ignoreDoubleClick(event);
      $(`#${this.#side} .entries`).focus(); // the link is about to disappear
    };
    return h('a', { class: 'entry', href: this.#address(page, place), onclick }, h('bdi', {}, text));
  }

  #places(page) {
    if (page.places.length === 0) return empty('There are no file roots and no ', h('a', { href: '#/remotes' }, 'remotes'), '.');
    return h('ul', {}, page.places.map(({ place, url, readOnly }) => h('li', { key: place },
      this.#link(page, place, place), h('small', {}, url ?? 'file root', readOnly && ', read-only'))));
  }

  #folder(page, selectable) {
    if (!this.#listing) return empty('Loading …');
    const { entries, error } = this.#listing;
    if (error?.code === 'source.not_found' && this.#side === 'to') return empty('This folder is empty or does not exist yet. A copy creates it.');
    if (error) return this.#failure(page, error);
    if (entries.length === 0) return empty(this.#starts.length > 0 ? 'No more names follow.' : 'This folder is empty.');
    return h('ul', {}, entries.toSorted((a, b) => b.dir - a.dir).map((entry) => this.#row(page, entry, selectable)));
  }

  // A remote keeps a login, so that copies and later runs have it too.
  #failure(page, error) {
    const refused = takesLogin(this.place) && (needsLogin(error) || error.code === 'list.denied' || error.hostKey);
    const alert = h('p', { class: 'bad', role: 'alert' }, error.message);
    if (!refused || !may('RemoteService/CreateRemote')) return alert;
    const onclick = async () => {
      const added = await editRemote(null, splitLogin(this.place));
      if (added) this.#enter(page, `${added.name.trim()}:`);
    };
    return [error.hostKey ? h('p', {}, 'This server is new.') : alert, h('p', {}, h('button', { class: 'primary', onclick }, 'Log in …'))];
  }

  #uploadButton(page) {
    const { place } = this;
    const readOnly = page.places.some((known) => known.readOnly && place.startsWith(known.place));
    if (!place || readOnly || !may('TransferService/CreateTransfer')) return null;
    const onclick = ({ target }) => (this.typed === place ? target.nextSibling.click() : page.say('Open the folder first.', true));
    const onchange = ({ target }) => {
      const files = [...target.files];
      target.value = ''; // or choosing the same file again would be no change
      page.attempt('Upload', () => upload(page, place, files));
    };
    return [
      h('button', { 'aria-label': `Upload into the ${this.#label.toLowerCase()}`, onclick }, 'Upload …'),
      h('input', { type: 'file', multiple: true, hidden: true, onchange }),
    ];
  }

  #row(page, entry, selectable) {
    const { path } = entry;
    const obstacle = obstacleOf(entry);
    const onchange = () => {
      if (!this.selected.delete(path)) this.selected.add(path);
      page.draw();
    };
    return h('li', { key: entry.rawPath ?? path },
      selectable && h('input', { type: 'checkbox', 'aria-label': `Select ${path}`, checked: this.selected.has(path), disabled: Boolean(obstacle), onchange }),
      mayBeFolder(entry) ? this.#link(page, asFolder(below(this.place, path)), path) : h('span', { class: 'entry' }, h('bdi', {}, path)),
      h('small', {}, obstacle || (entry.size && bytes(entry.size))),
      h('small', { class: 'modified' }, when(entry.modTime)),
      h('span', { class: 'save' }, !entry.dir && !obstacle && saveButton(page, endpoint(below(this.place, path)), path)));
  }

  #selectors(page) {
    const { entries = [], more } = this.#listing ?? {};
    const paths = entries.filter((entry) => !obstacleOf(entry)).map(({ path }) => path);
    const select = (selection) => {
      this.selected = new Set(selection);
      page.draw();
    };
    return paths.length > 0 && h('p', { key: 'selectors', class: 'tools' },
      h('button', { onclick: () => select([...this.selected, ...paths]) }, more || this.#starts.length > 0 ? 'Select this page' : 'Select all'),
      h('button', { disabled: this.selected.size === 0, onclick: () => select([]) }, 'Clear selection'));
  }

  #pager(page) {
    const starts = this.#starts;
    const { entries, more } = this.#listing ?? {};
    const onkeydown = ({ key, target }) => {
      if (key === 'Enter') this.#turnTo(page, target.value ? [justBefore(target.value)] : []);
    };
    return (more || starts.length > 0) && h('p', { class: 'tools' },
      h('button', { disabled: starts.length === 0, onclick: () => this.#turnTo(page, starts.slice(0, -1)) }, 'Previous'),
      h('button', { disabled: !more, onclick: () => this.#turnTo(page, [...starts, (entries.findLast((e) => !e.rawPath) ?? entries.at(-1)).path]) }, 'Next'),
      h('input', { name: `${this.#side}Name`, 'aria-label': `Go to a name in the ${this.#label.toLowerCase()}`, placeholder: 'Go to name (case-sensitive)', autocapitalize: 'off', onkeydown }));
  }
}

// The panes outlive a page, so that the selection stays while the user looks for the destination.
export const source = new Pane('from', 'Source');
export const destination = new Pane('to', 'Destination');

// refuseSecret reports whether a place must stay out of the address, and tells the user.
export function refuseSecret(page, place) {
  const refused = mayHaveSecret(place);
  if (refused) page.say('A place cannot have a password or a query here. Add a remote for the login.', true);
  return refused;
}

// obstacleOf says why an entry cannot be selected.
function obstacleOf({ error, rawPath, link, special }) {
  return error?.message || (rawPath && 'name is not UTF-8') || (link && 'symbolic link, not copied') || (special && 'special file');
}

// A listing does not say what a symbolic link leads to.
const mayBeFolder = ({ dir, link, error, rawPath }) => (dir || link) && !error && !rawPath;

// justBefore returns a path after which a listing begins with a name.
const justBefore = (name) => name.replace(/.$/u, (last) => String.fromCodePoint(last.codePointAt(0) - 1, 0x10ffff));
