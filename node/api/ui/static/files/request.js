// The syncs that copy, move or sync a folder. Their settings are those of cp -r, mv -r and sync,
// and they keep empty folders.

import { isBucketURL } from '../lib/format.js';
import { endpoint } from '../lib/places.js';
import { lines } from '../transfers/options.js';

export const verbs = {
  copy: { label: 'Copy', ifExists: 'FAIL', purpose: 'Adds what is missing. Replaces nothing.' },
  move: { label: 'Move', ifExists: 'FAIL', purpose: 'Copies, then removes from the source.' },
  sync: { label: 'Sync', ifExists: 'OVERWRITE', purpose: 'Adds what is missing. Replaces what differs.' },
};

export function randomName(verb) {
  const [number] = crypto.getRandomValues(new BigUint64Array(1));
  return `${verb}-${number.toString(16).padStart(16, '0')}`;
}

// settingsOf returns the settings that decide which files a sync copies, replaces and deletes. Without items
// it covers the whole source.
export function settingsOf({ from, to, items, places }, { verb, ifExists, deletes, include, exclude }) {
  const sync = {
    template: { source: endpoint(from), destination: endpoint(to) },
    filter: { files: items, include: lines(include), exclude: lines(exclude) },
    ifExists,
    emptyDirs: !isBucketURL(places.find(({ place }) => to.startsWith(place))?.url ?? to),
  };
  if (deletes) sync.delete = deletes;
  if (verb !== 'move') return sync;
  sync.removeSource = true;
  sync.removeSourceDirs = true;
  if (items.length === 0 && sync.filter.include.length === 0) sync.filter.include = ['**']; // With a filter, the source folder itself stays.
  return sync;
}
