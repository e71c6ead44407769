// The first contact with an SFTP server. The node sends no credentials until the server's key is trusted.

import { Failure } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { hostOf, isSFTP } from '../lib/login.js';
import { stream } from '../lib/stream.js';

export const compareAdvice = 'Compare it with the one that the operator of the server has given you. If they differ, another machine may be impersonating the server.';

export const fingerprintView = (url, fingerprint) => [`The fingerprint of ${hostOf(url)} is `, h('code', { class: 'fingerprint' }, fingerprint)];

// tryListing returns the failure of listing an endpoint, or undefined.
export async function tryListing(place, signal) {
  try {
    // A response without entries only keeps the connection open.
    for await (const { entries } of stream('PlaceService/ListEntries', { place }, signal)) {
      if (entries.length > 0) break;
    }
    return undefined;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return error;
  }
}

// trustServer gives an endpoint the host key of an unknown server, if the user confirms it. known has the results
// so far, by host.
export async function trustServer(place, known) {
  if (!isSFTP(place.url)) return;
  const host = hostOf(place.url);
  if (!known.has(host)) known.set(host, confirmedKey(place));
  const hostKey = await known.get(host);
  if (hostKey) place.network = { hostKey };
}

async function confirmedKey(place) {
  const { hostKey } = await tryListing(place, new AbortController().signal) ?? {};
  if (!hostKey) return '';
  const question = { title: 'Trust this server?', text: fingerprintView(place.url, hostKey), content: compareAdvice, action: 'Trust the server' };
  if (!await ask(question)) throw new Failure(400, { message: `The fingerprint of ${hostOf(place.url)} was not confirmed.` });
  return hostKey;
}
