// One side of the file browser: the entries of a folder, or without a place the file roots and remotes.

import { needsLogin } from '../lib/advice.js';
import { Failure } from '../lib/api.js';
import { $, h } from '../lib/dom.js';
import { bytes, count } from '../lib/format.js';
import { icon } from '../lib/icons.js';
import { splitLogin, takesLogin } from '../lib/login.js';
import { asFolder, below, endpoint, mayHaveSecret, parent } from '../lib/places.js';
import { may } from '../lib/session.js';
import { address, empty, ignoreDoubleClick, pathView, when } from '../lib/widgets.js';
import { editRemote } from '../remotes/edit.js';
import { saveButton } from '../transfers/download.js';
import { Listing, batchSize } from './listing.js';
import { upload } from './upload.js';

const pageSize = 200; // rows

class Pane {
  place = '';
  selected = new Set(); // paths of entries
  #side;
  #label;
  #listing = new Listing();
  #order = { column: 'name', descending: false };
  #first = 0; // the position of the first row that is shown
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
      this.#listing = new Listing();
      this.#first = 0;
    }
    if (!place) return;
    const { signal } = page;
    const request = this.#listing.read(place, signal).catch((error) => {
      if (!(error instanceof Failure) && !signal.aborted) throw error;
      return { error };
    });
    this.#request = request;
    const response = await request;
    if (request !== this.#request || signal.aborted) return;
    this.#listing.use(response);
    if (this.#first >= this.#rows.length) this.#first = 0;
    page.draw();
  }

  get filtered() {
    return this.#listing.filter.trim() !== '';
  }

  get #rows() {
    return this.#listing.shown(this.#order);
  }

  view(page, selectable) {
    const label = this.#label;
    const side = label.toLowerCase();
    const onsubmit = (event) => {
      event.preventDefault();
      this.#enter(page, event.target.elements[this.#side].value);
    };
    const up = () => this.#enter(page, parent(this.place));
    const literal = { spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off' };
    return h('section', { id: this.#side, class: 'pane card' },
      h('header', {}, h('h2', {}, label), this.place && this.#filterBox(page), this.#uploadButton(page)),
      h('form', { onsubmit },
        h('button', { type: 'button', 'aria-label': `Up from the ${side}`, disabled: !this.place, onclick: up }, icon('up', 's'), 'Up'),
        h('input', { name: this.#side, 'aria-label': label, value: this.place, placeholder: 'Path, URL or REMOTE:', ...literal }),
        h('button', { 'aria-label': `Open the ${side}` }, 'Open')),
      h('small', { class: 'whole-path' }, pathView(this.place)),
      this.#listing.partial && this.#partialNote(page),
      h('div', { key: 'entries', class: 'entries', tabindex: 0, role: 'region', 'aria-label': `${label} folder` },
        this.place ? this.#folder(page, selectable) : this.#places(page)),
      h('footer', { key: 'footer' }, selectable && this.#selectors(page), this.#pager(page)));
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
    if (place === this.place) this.#startAt(page, '');
    else location.assign(this.#address(page, place));
  }

  #startAt(page, name) {
    this.#listing.start = name;
    this.#listing.use({});
    this.#turnTo(page, 0);
    this.load(page);
  }

  #turnTo(page, first) {
    this.#first = first;
    page.draw();
    $(`#${this.#side} .entries`).scrollTop = 0;
  }

  #filterBox(page) {
    const oninput = ({ target }) => {
      this.#listing.filter = target.value;
      this.#turnTo(page, 0);
    };
    const label = `Filter the ${this.#label.toLowerCase()}`;
    return h('div', { key: 'filter', class: 'box' }, icon('filter'),
      h('input', { type: 'search', name: `${this.#side}Filter`, 'aria-label': label, placeholder: 'Filter', value: this.#listing.filter, oninput }));
  }

  #partialNote(page) {
    const { entries, more, start } = this.#listing;
    const loadMore = () => {
      this.#listing.limit = entries.length + batchSize;
      this.load(page);
    };
    const onkeydown = ({ key, target }) => {
      if (key === 'Enter') this.#startAt(page, target.value);
    };
    const loaded = entries && `Only a part of this folder is loaded: ${count(entries.length, 'name')}${start && ` from “${start}” on`}.`;
    const label = `Go to a name in the ${this.#label.toLowerCase()}`;
    return h('div', { key: 'partial', class: 'partial' },
      h('p', {}, loaded ? `${loaded} Sorting and the filter cover only these.` : 'Loading …'),
      more && h('button', { key: 'more', class: 'sm', onclick: loadMore }, 'Load more'),
      start && h('button', { key: 'first', class: 'sm', onclick: () => this.#startAt(page, '') }, 'Back to the first name'),
      h('input', { key: 'name', name: `${this.#side}Name`, 'aria-label': label, placeholder: 'Go to name (case-sensitive)', autocapitalize: 'off', onkeydown }));
  }

  #link(page, place, text) {
    const onclick = (event) => {
      ignoreDoubleClick(event);
      $(`#${this.#side} .entries`).focus(); // the link is about to disappear
    };
    return h('a', { class: 'entry', href: this.#address(page, place), onclick }, icon('folder'), pathView(text));
  }

  #places(page) {
    if (page.places.length === 0) return empty('There are no file roots and no ', h('a', { href: '#/remotes' }, 'remotes'), '.');
    return h('ul', {}, page.places.map(({ place, url, readOnly }) => h('li', { key: place },
      this.#link(page, place, place), h('small', {}, pathView(url) ?? 'file root', readOnly && ', read-only'))));
  }

  #folder(page, selectable) {
    const { entries, error, partial } = this.#listing;
    if (error?.code === 'source.not_found' && this.#side === 'to') return empty('This folder is empty or does not exist yet. A copy creates it.');
    if (error) return this.#failure(page, error);
    if (!entries) return empty('Loading …');
    if (entries.length === 0) return empty(partial ? 'No more names follow.' : 'This folder is empty.');
    if (this.#rows.length === 0) return empty(partial ? 'None of the loaded names matches the filter.' : 'No name matches the filter.');
    return h('table', { class: 'dense' },
      h('caption', { class: 'unseen' }, `Content of the ${this.#label.toLowerCase()}`),
      h('thead', {}, h('tr', {},
        selectable && h('td', { class: 'pick' }),
        this.#heading(page, 'name', 'Name'),
        this.#heading(page, 'size', 'Size'),
        this.#heading(page, 'modTime', 'Modified'),
        h('td', { class: 'save' }))),
      h('tbody', {}, this.#rows.slice(this.#first, this.#first + pageSize).map((entry) => this.#row(page, entry, selectable))));
  }

  // The first click on a size or a time puts the largest or the newest first.
  #heading(page, column, text) {
    const current = this.#order.column === column;
    const direction = this.#order.descending ? 'descending' : 'ascending';
    const onclick = () => {
      this.#order = { column, descending: current ? !this.#order.descending : column !== 'name' };
      this.#turnTo(page, 0);
    };
    return h('th', { scope: 'col', class: `by-${column}`, 'aria-sort': current && direction },
      h('button', { 'aria-label': `Sort the ${this.#label.toLowerCase()} by ${text.toLowerCase()}`, onclick }, text, current && icon('down', 's')));
  }

  // A remote keeps a login, so that copies and later runs have it too.
  #failure(page, error) {
    const refused = takesLogin(this.place) && (needsLogin(error) || error.code === 'list.denied' || error.hostKey);
    const alert = h('p', { class: 'bad', role: 'alert' }, error.message);
    if (!refused || !may('RemoteService/CreateRemote')) return alert;
    const onclick = async () => {
      const added = await editRemote(null, { draft: splitLogin(this.place) });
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
      page.attempt('Upload', () => upload((message, failed) => page.say(message, failed), place, files));
    };
    return [
      h('button', { key: 'upload', 'aria-label': `Upload into the ${this.#label.toLowerCase()}`, onclick }, 'Upload …'),
      h('input', { key: 'files', type: 'file', multiple: true, hidden: true, onchange }),
    ];
  }

  #row(page, entry, selectable) {
    const { path } = entry;
    const obstacle = obstacleOf(entry);
    const onchange = () => {
      if (!this.selected.delete(path)) this.selected.add(path);
      page.draw();
    };
    const checkbox = { type: 'checkbox', 'aria-label': `Select ${path}`, checked: this.selected.has(path), disabled: Boolean(obstacle), onchange };
    const place = below(this.place, path);
    return h('tr', { key: entry.rawPath ?? path },
      selectable && h('td', { class: 'pick' }, h('input', checkbox)),
      h('th', { scope: 'row' },
        mayBeFolder(entry) ? this.#link(page, asFolder(place), path) : h('span', { class: 'entry' }, icon('file'), pathView(path)),
        obstacle && h('small', {}, obstacle)),
      h('td', { class: 'by-size' }, entry.size && bytes(entry.size)),
      h('td', { class: 'by-modTime' }, when(entry.modTime)),
      h('td', { class: 'save' }, !entry.dir && !obstacle && saveButton(page, endpoint(place), path)));
  }

  #selectors(page) {
    const paths = this.#rows.filter((entry) => !obstacleOf(entry)).map(({ path }) => path);
    const select = (selection) => {
      this.selected = new Set(selection);
      page.draw();
    };
    const text = this.#listing.partial || this.filtered ? `Select these ${paths.length.toLocaleString()}` : 'Select all';
    return [
      paths.length > 0 && h('button', { key: 'all', class: 'sm', onclick: () => select([...this.selected, ...paths]) }, text),
      this.selected.size > 0 && h('button', { key: 'none', class: 'sm', onclick: () => select([]) }, 'Clear selection'),
    ];
  }

  #pager(page) {
    const { entries, partial } = this.#listing;
    if (!entries) return null;
    const { length } = this.#rows;
    const first = this.#first;
    const end = Math.min(length, first + pageSize);
    const total = count(entries.length, partial ? 'loaded name' : 'name');
    const matching = this.filtered ? `${length.toLocaleString()} of ${total}` : total;
    return [
      h('small', { key: 'count', class: 'push' }, length > pageSize && `${(first + 1).toLocaleString()}–${end.toLocaleString()} of `, matching),
      length > pageSize && [
        h('button', { key: 'previous', class: 'sm', disabled: first === 0, onclick: () => this.#turnTo(page, first - pageSize) }, 'Previous'),
        h('button', { key: 'next', class: 'sm', disabled: end === length, onclick: () => this.#turnTo(page, end) }, 'Next'),
      ],
    ];
  }
}

// The panes outlive a page, so that the selection stays while the user looks for the destination.
export const source = new Pane('from', 'Source');
export const destination = new Pane('to', 'Destination');

// refuseSecret reports whether a place must stay out of the address, and tells the user.
export function refuseSecret(page, place) {
  const refused = mayHaveSecret(place);
  if (refused) page.say('The location cannot contain a password or query. Add a remote to store credentials.', true);
  return refused;
}

// obstacleOf says why an entry cannot be selected.
function obstacleOf({ error, rawPath, link, special }) {
  return error?.message || (rawPath && 'name is not UTF-8') || (link && 'symbolic link') || (special && 'special file');
}

// A listing does not say what a symbolic link leads to.
const mayBeFolder = ({ dir, link, error, rawPath }) => (dir || link) && !error && !rawPath;
