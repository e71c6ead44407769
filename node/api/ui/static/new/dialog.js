// The dialog New, which starts a download, an upload, a copy, a move or a sync.

import { upload } from '../files/upload.js';
import { Failure } from '../lib/api.js';
import { $, render } from '../lib/dom.js';
import { asFolder, isFolder, knownPlaces, mayHaveSecret } from '../lib/places.js';
import { may } from '../lib/session.js';
import { address } from '../lib/widgets.js';
import { checkDestination, fullDestination, remember } from './destination.js';
import { startDownloads } from './downloads.js';
import { Draft, fileFields, isNamed } from './draft.js';
import { decidesOnFiles, previewFolder, startFolder } from './folder.js';
import { closeGroup } from './group.js';
import { readLinks } from './links.js';
import { problemOf } from './problem.js';
import { allowNotices } from './then.js';
import { view } from './view.js';

// openNew opens the dialog over a page. preset may have a verb, the folders from and to, the selected items, and
// a function started, which is called after a start.
export async function openNew(page, preset = {}) {
  const places = await knownPlaces();
  if (!page.closed.aborted && !$('dialog.new')) new Job(page, new Draft(places, preset), preset.started).open();
}

const hasFileOptions = (values) => Boolean(values.startTime) || fileFields.some(({ name }) => values[name]);

// A Job is the state of one dialog.
class Job {
  element = document.createElement('dialog');
  hostKeys = new Map(); // that the user has been asked about, by host
  names = {}; // generated for a copy or a move, by verb
  preview;
  problem; // { name, message }, with the name of a field unless none is to blame
  added; // says how many files of a list were accepted before a problem
  queue; // the name of the transfer group for files in order
  group; // the completion group of the downloads
  picker;
  status; // of the running action, during which the fields are locked
  #action; // the promise of the last action
  #page;
  #started;
  #lifetime = new AbortController();

  constructor(page, draft, started) {
    this.#page = page;
    this.#started = started;
    this.draft = draft;
    this.closed = this.#lifetime.signal;
  }

  open() {
    const { element } = this;
    element.className = 'new';
    element.setAttribute('aria-labelledby', 'new-title');
    element.onclose = this.close;
    element.ondragover = (event) => { if (event.dataTransfer.types.includes('Files')) event.preventDefault(); };
    element.ondrop = this.#drop;
    this.#page.closed.addEventListener('abort', this.close, { signal: this.closed });
    document.body.append(element);
    this.draw();
    element.showModal();
    element.querySelector(this.draft.browsed ? 'footer .primary' : '[name=urls]').focus();
  }

  close = () => {
    this.#lifetime.abort();
    this.element.close();
    this.element.remove();
    Promise.allSettled([this.#action]).then(() => closeGroup(this)).catch((error) => {
      if (!(error instanceof Failure)) throw error; // The group enables itself later.
    });
  };

  draw() {
    render(this.element, [view(this)]);
    // render leaves a field with the focus alone, but a suggestion or a rejected list must reach it too.
    const { values } = this.draft;
    for (const input of this.element.querySelectorAll('.box [name]')) {
      if (input.value !== values[input.name]) input.value = values[input.name];
    }
  }

  say(status) {
    this.status = status;
    this.draw();
  }

  // focus shows a field together with its message.
  focus(name) {
    const input = this.element.querySelector(name ? `[name="${name}"]` : 'footer [role=alert]');
    const options = input.closest('details');
    if (options) options.open = true;
    input.focus();
    (this.element.querySelector('.body [role=alert]') ?? input).scrollIntoView({ block: 'center' });
  }

  set(name, value) {
    this.draft.set(name, value);
    this.#changed(name);
  }

  offer(folder) {
    this.draft.offer(folder);
    this.#changed('destination');
    this.focus('destination');
  }

  useFiles(files) {
    this.draft.files = files;
    this.#changed('urls');
    this.focus(files.length > 0 ? 'destination' : 'urls');
  }

  // loadLinks adds the links of a text file to those that the form has.
  async loadLinks(file) {
    try {
      const links = await readLinks(file);
      if (this.status || this.closed.aborted) return;
      this.set('urls', [...new Set([...this.draft.sources, ...links])].join('\n'));
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.added = undefined;
      if (!this.closed.aborted) this.#show(error);
    }
  }

  #changed(name) {
    if (this.problem?.name === name) this.problem = undefined;
    if (decidesOnFiles.includes(name)) this.preview = undefined;
    this.draw();
  }

  input = ({ target: { name, type, checked, value } }) => {
    if (name) this.set(name, type === 'checkbox' ? checked : value);
  };

  // sourceEntered recognizes a folder before the start, so that the form can say where its files will go. A server
  // that is named by a URL is not contacted yet.
  sourceEntered = async () => {
    const { draft } = this;
    const { sources: [source], kind, values: { urls } } = draft;
    if (kind !== 'file' || !source || source.includes('://') || !await isFolder(source)) return;
    const untouched = !this.status && !this.closed.aborted && draft.values.urls === urls;
    if (untouched && !hasFileOptions(draft.values)) this.set('urls', asFolder(source));
  };

  #drop = (event) => {
    const { files, items } = event.dataTransfer;
    if (files.length === 0) return;
    event.preventDefault();
    if (this.status) return;
    const hasFolder = [...items].some((item) => item.webkitGetAsEntry()?.isDirectory);
    if (hasFolder) this.#show(new Failure(400, { message: 'A folder cannot be uploaded from the browser. Drop its files instead.' }));
    else this.useFiles([...files]);
  };

  submit = (event) => {
    event.preventDefault();
    allowNotices(this.draft.values);
    this.#perform(() => this.#start());
  };

  dryRun = () => this.#perform(async () => {
    await this.#recognizeFolder();
    await previewFolder(this, this.draft.values, this.closed);
  });

  // perform runs one action at a time. An action that has started the work returns the address that shows it.
  async #perform(action) {
    if (this.status) return;
    const seen = this.preview;
    const focused = document.activeElement;
    this.problem = undefined;
    this.added = undefined;
    let failure;
    try {
      this.#check();
      this.say('Waiting for the server …');
      this.#action = action();
      const next = await this.#action;
      if (next) this.#finish(next);
    } catch (error) {
      if (!(error instanceof Failure) && !this.closed.aborted) throw error;
      failure = error;
    }
    if (this.closed.aborted) return;
    this.say(undefined);
    focused.focus();
    // The focus leaves the form, or a second Enter would start what the user has not read.
    if (this.preview && this.preview !== seen) this.element.querySelector('.preview').focus();
    if (failure) this.#show(failure);
  }

  #check() {
    const { draft } = this;
    if (draft.kind !== 'upload' && draft.sources.length === 0) throw new Failure(400, { field: 'urls', message: 'Enter a URL or a folder.' });
    const full = fullDestination(draft.destination, draft.places);
    if (full) this.set('destination', full);
    checkDestination(draft.destination.trim(), draft.places);
    const invalid = this.element.querySelector('[name]:invalid');
    if (invalid) throw new Failure(400, { field: invalid.name, message: invalid.validity.patternMismatch ? invalid.title : invalid.validationMessage });
  }

  #show(failure) {
    const { name, message } = problemOf(failure, this.draft);
    this.problem = { name, message: this.added ? `${this.added} ${message}` : message };
    this.draw();
    this.focus(name);
  }

  async #start() {
    const { draft } = this;
    if (draft.kind === 'upload') return this.#upload();
    await this.#recognizeFolder();
    const start = draft.kind !== 'folder' || await this.#isWebPage() ? startDownloads : startFolder;
    return start(this, draft.values, this.closed);
  }

  // recognizeFolder adds the slash to a source that is a folder, which also changes the options of the form.
  async #recognizeFolder() {
    const { sources: [source], kind, values } = this.draft;
    if (kind === 'list' || source === asFolder(source) || !await isFolder(source)) return;
    this.set('urls', asFolder(source));
    if (hasFileOptions(values)) {
      throw new Failure(400, { field: 'urls', message: 'This is a folder, so different options apply. Review them and start again.' });
    }
  }

  // The address of a web page may end in a slash too. A server that needs headers cannot be asked without them.
  async #isWebPage() {
    const { sources: [source], browsed, values } = this.draft;
    const isPlainCopy = values.verb === 'copy' && !isNamed(values) && !values.headers;
    return /^https?:/i.test(source) && isPlainCopy && !browsed && !this.preview && !await isFolder(source);
  }

  async #upload() {
    const folder = asFolder(this.draft.destination.trim());
    const say = (message, failed) => (this.closed.aborted ? this.#page.say(message, failed) : this.say(message));
    if (!await upload(say, folder, this.draft.files)) return undefined;
    remember(folder);
    return may('PlaceService/ListEntries') && !mayHaveSecret(folder) ? address('files', null, { from: folder }) : address('activity');
  }

  #finish(next) {
    this.#started?.();
    if (this.closed.aborted) return; // The user may be doing something else by now.
    this.close();
    this.#page.reload();
    location.hash = next;
  }
}
