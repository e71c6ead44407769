// The syncs that copy, move or sync a folder. Their settings are those of cp -r, mv -r and sync,
// and they keep empty folders.

import { isBucketURL } from '../lib/format.js';
import { endpoint } from '../lib/places.js';
import { pageOrigin } from '../syncs/describe.js';
import { itemLabel } from '../syncs/title.js';

export const verbs = {
  copy: { label: 'Copy', ifExists: 'FAIL', purpose: 'Copies the files once.' },
  move: { label: 'Move', ifExists: 'FAIL', purpose: 'Removes each source file once its copy is stored and proven equal.' },
  sync: { label: 'Sync', ifExists: 'OVERWRITE', purpose: 'Copies new and changed files in each run, on request or on a schedule.' },
};

export function randomName(verb) {
  const [number] = crypto.getRandomValues(new BigUint64Array(1));
  return `${verb}-${number.toString(16).padStart(16, '0')}`;
}

// settingsOf returns a sync without a name and a schedule. Without items it covers the whole source.
export function settingsOf({ verb, from, to, items, places }, { ifExists, deletes }) {
  const sync = {
    template: { source: endpoint(from), destination: endpoint(to) },
    filter: { files: items },
    ifExists,
    emptyDirs: !isBucketURL(places.find(({ place }) => to.startsWith(place))?.url ?? to),
  };
  if (deletes) sync.delete = deletes;
  if (verb !== 'sync') sync.template.labels = { origin: pageOrigin, item: items[0] && itemLabel(items[0]) };
  if (verb !== 'move') return sync;
  sync.removeSource = true;
  sync.removeSourceDirs = true;
  if (items.length === 0) sync.filter.include = ['**']; // with a filter, the source folder itself stays
  return sync;
}
