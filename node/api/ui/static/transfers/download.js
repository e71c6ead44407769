// Saves the file of a completed download, or a file in a place, on the user's device.

import { apiURL, call, send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { icon } from '../lib/icons.js';
import { may } from '../lib/session.js';
import { attemptButton } from '../lib/widgets.js';
import { name } from './describe.js';

const linkContent = 'TransferService/LinkContent';
const linkLifetime = '3600s'; // the browser can resume an interrupted download for this long

export function downloadButton(page, t) {
  if (!may(linkContent) || t.status !== 'COMPLETED' || t.direction !== 'DOWNLOAD') return null;
  return attemptButton(page, 'Download', name(t), () => download(t));
}

// A signed link needs no token, so the browser can stream the file to disk.
async function download(t) {
  const { path } = await call(linkContent, { id: t.id, ttl: linkLifetime });
  // If the file is gone, the browser would report a failed download without the reason.
  await (await send(path, {})).body.cancel();
  saveLink(path, name(t));
}

const saveLink = (path, fileName) => Object.assign(document.createElement('a'), { href: apiURL(path), download: fileName }).click();

// saveButton is absent for an endpoint with a login of its own, which a link cannot carry.
export function saveButton(page, { url, headers }, fileName) {
  const save = async () => {
    const { path } = await call(linkContent, { url, ttl: linkLifetime });
    saveLink(path, fileName);
  };
  const content = [icon('save'), h('span', { class: 'wide' }, 'Download')];
  return may(linkContent) && !headers && attemptButton(page, 'Download', fileName, save, content);
}
