// The destination that the dialog New fills in, checks and remembers.

import { Failure } from '../lib/api.js';
import { asFolder, below, mayHaveSecret, nameOf } from '../lib/places.js';
import { caller } from '../lib/session.js';

const maxNamed = 6; // places in a message, and below the field

// Each namespace has its own places.
const storageKey = () => `godwit-destination ${caller.namespace}`;

const isURL = (place) => /^\w+:\/\//.test(place);

const writable = (places) => places.filter(({ readOnly }) => !readOnly).map(({ place }) => place);

export const offeredPlaces = (places) => writable(places).slice(0, maxNamed);

// firstDestination returns the last folder if it may still be used, or else the only one.
export function firstDestination(places) {
  const usable = writable(places);
  const last = localStorage.getItem(storageKey()) ?? '';
  if (isURL(last) || usable.some((place) => last.startsWith(place))) return last;
  return usable.length === 1 ? usable[0] : '';
}

export function remember(folder) {
  if (folder && !mayHaveSecret(folder)) localStorage.setItem(storageKey(), folder);
}

// suggestedFor gives a folder its own name inside one that the user has not typed. Otherwise its files would mix with
// those of earlier work.
export function suggestedFor(folder, source) {
  const name = nameOf(source.slice(0, -1));
  const suggested = !folder || !name || folder.endsWith(`/${name}/`) ? folder : asFolder(below(folder, name));
  return suggested === source ? `${source.slice(0, -1)}-copy/` : suggested;
}

export function usableAdvice(places) {
  const offered = offeredPlaces(places);
  if (offered.length === 0) return 'Enter the URL of a folder, or add a remote under Remotes.';
  const others = writable(places).length > offered.length ? ['another remote'] : [];
  return `Use a folder in ${new Intl.ListFormat('en-GB', { type: 'disjunction' }).format([...offered, ...others])}`;
}

// fullDestination returns the place of a relative path below the only file root, and otherwise undefined. A home folder,
// USER@HOST:PATH and the name of a remote without its colon are meant to be elsewhere.
export function fullDestination(typed, places) {
  const path = typed.trimStart();
  const [first] = path.split('/');
  const roots = places.filter(({ place }) => place.startsWith('/'));
  const isElsewhere = /^[~\\]|:/.test(first) || places.some(({ place }) => place === `${first.trimEnd()}:`);
  if (!first || isElsewhere || roots.length !== 1) return undefined;
  return below(roots[0].place, path.replace(/^\.(\/|$)/, ''));
}

// checkDestination refuses a relative path and an unknown remote, for which the server would ask for a URL.
export function checkDestination(place, places) {
  const refuse = (cause) => new Failure(400, { field: 'destination', message: `${cause} ${usableAdvice(places)}` });
  if (place.startsWith('/') || isURL(place)) return;
  if (!place) throw refuse('The destination is missing.');
  const remote = place.match(/^([\w-]+):/)?.[1];
  if (!remote) throw refuse(`“${place}” is not a full path.`);
  if (!places.some((known) => known.place === `${remote}:`)) throw refuse(`There is no remote named ${remote}.`);
}
