// Saves the file of a completed download on the user's device.

import { apiURL, call, send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { may } from '../lib/session.js';
import { name } from './describe.js';

const linkContent = 'TransferService/LinkContent';
const linkLifetime = '3600s'; // the browser can resume an interrupted download for this long

export function downloadButton(page, t) {
  if (!may(linkContent) || t.status !== 'COMPLETED' || t.direction !== 'DOWNLOAD') return null;
  const label = `Download ${name(t)}`;
  return h('button', { key: 'Download', 'aria-label': label, onclick: () => page.attempt(label, () => download(t)) }, 'Download');
}

// A signed link needs no token, so the browser can stream the file to disk.
async function download(t) {
  const { path } = await call(linkContent, { id: t.id, ttl: linkLifetime });
  // If the file is gone, the browser would report a failed download without the reason.
  await (await send(path, {})).body.cancel();
  Object.assign(document.createElement('a'), { href: apiURL(path), download: name(t) }).click();
}
