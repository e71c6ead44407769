// A place is written as on the command line: an absolute path, REMOTE:PATH, or a URL.

import { listAll } from './api.js';
import { isBucketURL } from './format.js';
import { loginHeader, splitLogin } from './login.js';
import { caller } from './session.js';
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

export const below = (folder, path) => asFolder(folder) + (isEncoded(folder) ? encodePath(path) : path);

// parent returns '' for a file root, and for the top of a remote or a server.
export function parent(folder) {
  const [, top, path] = folder.match(/^(\w+:\/\/[^/]*\/?|[\w-]+:|\/?)(.*)$/s);
  return path === '' || roots().includes(folder) ? '' : top + path.replace(/[^/]*\/?$/, '');
}

// mayHaveSecret reports a password or a query, which must stay out of the browser's history.
export const mayHaveSecret = (place) => /^\w+:\/\/[^/]*:[^/]*@/.test(place) || (isEncoded(place) && place.includes('?'));

const roots = () => caller.roots?.map(asFolder) ?? []; // a caller who may not list files has none

export const listRemotes = (signal) => listAll('RemoteService/ListRemotes', 'remotes', signal);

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
