// The names of a folder that are loaded, and their order and filter. A server lists only in the order of bytes, so the
// browser sorts and filters what it has.

import { byName, listFolder } from '../lib/places.js';

export const batchSize = 5000; // entries

const comparisons = {
  name: byName,
  size: (a, b) => Number(a.size ?? -1) - Number(b.size ?? -1),
  modTime: (a, b) => new Date(a.modTime ?? 0) - new Date(b.modTime ?? 0),
};

// justBefore returns a path after which a listing begins with a name.
const justBefore = (name) => name.replace(/.$/u, (last) => String.fromCodePoint(last.codePointAt(0) - 1, 0x10ffff));

export class Listing {
  limit = batchSize;
  start = ''; // the name at which the listing begins
  filter = '';
  entries; // undefined until they are loaded
  more = false;
  error;
  #shown; // { key, entries }, because the page is redrawn every second

  get partial() {
    return this.more || this.start !== '';
  }

  read(place, signal) {
    return listFolder(place, { limit: this.limit, after: justBefore(this.start), signal });
  }

  use({ entries, more = false, error }) {
    Object.assign(this, { entries, more, error });
    this.#shown = undefined;
  }

  // shown returns the entries that match the filter, with the folders first.
  shown({ column, descending }) {
    const key = JSON.stringify([column, descending, this.filter]);
    if (this.#shown?.key === key) return this.#shown.entries;
    const wanted = folded(this.filter.trim());
    const compare = (a, b) => b.dir - a.dir || comparisons[column](a, b) * (descending ? -1 : 1) || byName(a, b);
    const entries = (this.entries ?? []).filter(({ path }) => folded(path).includes(wanted)).sort(compare);
    this.#shown = { key, entries };
    return entries;
  }
}

const folded = (text) => text.normalize().toLowerCase();
