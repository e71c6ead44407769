// A place is written as on the command line: an absolute path, REMOTE:PATH, or a URL.

import { Failure, listAll } from './api.js';
import { decoded, fileName, isBucketURL } from './format.js';
import { loginHeader, splitLogin } from './login.js';
import { caller, may } from './session.js';
import { stream } from './stream.js';

// Paths, paths in remotes and the keys of objects are literal.
export const isEncoded = (place) => /^\w+:\/\//.test(place) && !isBucketURL(place);

const encodePath = (path) => path.split('/').map(encodeURIComponent).join('/');

export function endpoint(place) {
  if (place.startsWith('/')) return { url: `file://${encodePath(place)}` };
  const { url, user, password } = splitLogin(place);
  return user || password ? { url, headers: [loginHeader(user, password)] } : { url };
}

export const asFolder = (place) => (/^$|^[\w-]+:$|\/$/.test(place) ? place : `${place}/`);
export const folderOf = (place) => place.match(/^(?:.*\/|[\w-]+:)?/s)[0];

export const below = (folder, path) => asFolder(folder) + (isEncoded(folder) ? encodePath(path) : path);

// nameOf returns the last name in a place. An escaped slash in a URL must not lead into another folder.
export function nameOf(place) {
  if (isEncoded(place)) return fileName(splitLogin(place).url).replaceAll('/', '_');
  return place.replace(/^[\w-]+:/, '').split('/').pop();
}

// byName orders entries as people do: folders first, and scan-2 before scan-10.
const collator = new Intl.Collator(undefined, { numeric: true });
export const byName = (a, b) => b.dir - a.dir || collator.compare(a.path, b.path);

// parent returns '' for a file root, and for the top of a remote or a server.
export function parent(folder) {
  const [, top, path] = folder.match(/^(\w+:\/\/[^/]*\/?|[\w-]+:|\/?)(.*)$/s);
  return path === '' || roots().includes(folder) ? '' : top + path.replace(/[^/]*\/?$/, '');
}

// mayHaveSecret reports a password or a query, which must stay out of the browser's history.
export const mayHaveSecret = (place) => /^\w+:\/\/[^/]*:[^/]*@/.test(place) || (isEncoded(place) && place.includes('?'));

const roots = () => caller.roots?.map(asFolder) ?? []; // a caller who may not list files has none

const remoteRoots = new Map(); // URLs by name; undefined for a remote whose URL has been requested
let remotesRequest; // of placeOf, while it runs; a list of work may name many remotes

export async function listRemotes(signal) {
  const remotes = await listAll('RemoteService/ListRemotes', 'remotes', signal);
  for (const { name, url } of remotes) remoteRoots.set(name, asFolder(url));
  return remotes;
}

// placeOf returns an endpoint of the API as a user writes it: lake:mirror/, /data/file, or a URL. The first use of
// a remote requests the list of remotes, and the URL stands in until the next redraw after the response.
export function placeOf({ url = '', remote } = {}) {
  if (remote && !remoteRoots.has(remote) && may('RemoteService/ListRemotes')) {
    remoteRoots.set(remote, undefined);
    remotesRequest ??= listRemotes()
      .catch(() => {}) // the URL is correct too
      .finally(() => { remotesRequest = undefined; });
  }
  const root = remoteRoots.get(remote);
  const literal = (path) => (isEncoded(url) ? decoded(path) : path);
  if (root && asFolder(url).startsWith(root)) return `${remote}:${literal(url.slice(root.length))}`;
  return url.startsWith('file:///') ? literal(url.slice('file://'.length)) : url;
}

// knownPlaces returns the file roots and the remotes.
export async function knownPlaces(signal) {
  const remotes = await listRemotes(signal);
  return [...roots().map((place) => ({ place })), ...remotes.map(({ name, url, readOnly }) => ({ place: `${name}:`, url, readOnly }))];
}

// listFolder returns up to limit entries that follow the path after, and whether there are more.
export async function listFolder(folder, { limit, after = '', signal }) {
  const entries = [];
  for await (const response of stream('PlaceService/ListEntries', { place: endpoint(folder), after }, signal)) {
    entries.push(...response.entries);
    if (entries.length > limit) break;
  }
  return { entries: entries.slice(0, limit), more: entries.length > limit };
}

// findFile returns the entry of a file, or undefined if it cannot be listed.
export async function findFile(place, signal) {
  try {
    const { entries } = await listFolder(place, { limit: 1, signal });
    return entries.find(({ path }) => path === nameOf(place));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return undefined;
  }
}

const probeTimeout = 10_000; // ms

// isFolder asks the server whether a place is a folder that exists. A web address is requested only if it ends
// in a slash, because a link may work only once.
export async function isFolder(place) {
  const isWeb = /^https?:/i.test(place);
  if (mayHaveSecret(place) || (isWeb && !place.endsWith('/'))) return false;
  const listing = listFolder(asFolder(place), { limit: 0, signal: AbortSignal.timeout(probeTimeout) });
  return listing.then(({ more }) => more || !isWeb, () => false);
}
