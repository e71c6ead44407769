// What the user has entered in the dialog New, and which fields follow from it.

import { verbs } from '../files/request.js';
import { asFolder, nameOf, parent } from '../lib/places.js';
import { deletesField, filterFields, ifExistsField, scheduleFields, scheduleValues, schedules } from '../syncs/options.js';
import { headersField, lines, priorityField, rateField } from '../transfers/options.js';
import { firstDestination, suggestedFor } from './destination.js';
import { thenFields } from './then.js';

const now = ['', 'Now'];
const later = ['later', 'At a later time'];

const choice = (name, choices) => ({ name, choices, options: Object.entries(choices) });
const verbField = choice('verb', verbs);
const orderField = choice('order', {
  any: { label: 'Together', purpose: 'Several files are fetched at a time.' },
  strict: { label: 'In order', purpose: 'One file after another, as listed.' },
});
const startField = { name: 'startTime', label: 'Start at', type: 'datetime-local', required: true };
const runField = { name: 'run', label: 'Also run now', type: 'checkbox' };
// The title of a field is the message for a value that does not match its pattern.
const nameField = {
  name: 'name', label: 'Name of the sync', pattern: '[A-Za-z0-9][\\w\\-]{0,63}', hint: 'Letters, digits, - and _',
  title: 'Use up to 64 letters from A to Z, digits, - and _, without spaces, and begin with a letter or digit.',
};
const checksumField = {
  name: 'sha256', label: 'Expected SHA-256', hint: 'Only for a single URL', pattern: '[0-9a-fA-F]{64}',
  title: 'Enter the 64 hexadecimal digits of the checksum, without spaces.',
};
export const fileFields = [
  checksumField,
  { name: 'group', label: 'Transfer group', hint: 'The order and the limit of the group apply' },
  { name: 'completionGroup', label: 'Completion group', hint: 'A new name, or a group that is still open' },
];

export const isRepeated = ({ schedule }) => Boolean(schedule) && schedule !== later[0];

// A named sync stays in the list, and can run again.
export const isNamed = (values) => values.verb === 'sync' || isRepeated(values);

export class Draft {
  files = []; // from the user's device
  #preset;
  #entered;
  #offered; // the folder that stands in for a destination until the user enters one

  // places are the file roots and remotes. preset may have a verb, the folders from and to, and the selected items.
  constructor(places, preset) {
    const { verb = 'copy', from = '', to } = preset;
    this.places = places;
    this.#preset = preset;
    this.#offered = firstDestination(places);
    this.#entered = { ...scheduleValues({}), urls: from, destination: to, run: true, channel: 'log' };
    this.set('verb', verb);
  }

  set(name, value) {
    this.#entered[name] = value;
    if (name === 'verb') this.#entered.ifExists = verbs[value].ifExists;
    // A list has no choice of Sync, so it must not inherit the replacing that Sync has set.
    if (this.sources.length > 1 && this.#entered.verb !== 'copy') this.set('verb', 'copy');
  }

  offer(folder) {
    this.#offered = folder;
    this.#entered.destination = undefined;
  }

  // browsed reports that the source is a folder from Files, whose name may have spaces or line breaks at any position.
  get browsed() {
    return this.#entered.urls === this.#preset.from;
  }

  get sources() {
    return this.browsed ? [this.#preset.from] : lines(this.#entered.urls);
  }

  // items are the selected paths. They belong to the folder in which they were selected.
  get items() {
    return (this.browsed && this.#preset.items) || [];
  }

  // kind is upload, list, folder or file, as far as the form tells. Only a sync can move or repeat, so it counts as a folder.
  get kind() {
    const { sources } = this;
    if (this.files.length > 0) return 'upload';
    if (sources.length > 1) return 'list';
    return /[/:]$/.test(sources[0]) || this.#entered.verb !== 'copy' || isRepeated(this.#entered) ? 'folder' : 'file';
  }

  get destination() {
    const [source = ''] = this.sources;
    const isFolder = this.kind === 'folder' && source.endsWith('/');
    return this.#entered.destination ?? (isFolder ? suggestedFor(this.#offered, source) : this.#offered);
  }

  // folderToRemember leaves out a subfolder with the name of the source, whether it was suggested or typed. Otherwise
  // the next folder would be offered a place inside this one.
  get folderToRemember() {
    const typed = this.#entered.destination;
    if (typed === undefined) return this.#offered;
    const folder = asFolder(typed.trimStart());
    const isOwn = this.items.length === 0 && nameOf(folder.slice(0, -1)) === nameOf(this.sources[0].replace(/\/$/, ''));
    return isOwn ? parent(folder) : folder;
  }

  get sourceName() {
    return nameOf((this.sources[0] ?? '').replace(/[/:]+$/, ''));
  }

  // plainName is what remains of the source's name in the characters of an ID, and may be empty.
  get plainName() {
    const unaccented = this.sourceName.normalize('NFKD').replace(/\p{M}/gu, '');
    return unaccented.replace(/[^\w-]+/g, '-').replace(/^[_-]+|-+$/g, '').slice(0, 56);
  }

  // defaultName is that of the sync, unless the user enters one.
  get defaultName() {
    return this.plainName || 'sync';
  }

  // fields has the fields that apply, with their values, by the part of the dialog.
  get fields() {
    const { kind } = this;
    if (kind === 'upload') return { how: [], when: [], then: [], more: [] };
    const timings = { list: [now, later], file: [now, later, ...schedules], folder: [now, ...schedules] };
    const timing = this.#filled({ name: 'schedule', label: 'When', options: timings[kind] });
    const chosen = { ...this.#entered, schedule: timing.value };
    const own = kind === 'folder' ? [isNamed(chosen) && { ...nameField, placeholder: this.defaultName }, ...filterFields] : fileFields;
    const filled = (fields) => fields.filter(Boolean).map((props) => this.#filled(props));
    return {
      how: filled([kind === 'list' ? orderField : verbField, kind === 'folder' && chosen.verb === 'sync' && deletesField]),
      when: filled([timing, timing.value === later[0] && startField, ...scheduleFields(timing.value), isRepeated(chosen) && runField]),
      then: filled(thenFields(chosen.then, isRepeated(chosen))),
      more: filled([ifExistsField, ...own, rateField, priorityField, { ...headersField, hint: 'For the source; stored encrypted and never shown' }]),
    };
  }

  #filled(props) {
    const value = this.#entered[props.name] ?? '';
    if (props.type === 'checkbox') return { ...props, checked: value };
    const offered = !props.options || props.options.some(([option]) => option === value);
    return { ...props, value: offered ? value : props.options[0][0] };
  }

  // values has only those of the fields that are shown, so that a hidden choice never takes effect.
  get values() {
    const shown = Object.values(this.fields).flat().map(({ name, value, checked }) => [name, checked ?? value]);
    return { urls: this.#entered.urls, destination: this.destination, ...Object.fromEntries(shown) };
  }
}
