// Reads a text file of links from the user's device.

import { Failure } from '../lib/api.js';
import { bytes } from '../lib/format.js';

const maxSize = 2 ** 20; // bytes
const otherLists = 'The command “godwit get -i” reads larger lists and other formats.';

const refusal = (message) => new Failure(400, { field: 'urls', message });

// Notepad begins a file in UTF-16 with a byte order mark. The decoder removes that mark, and the one of UTF-8.
const encodings = { '255,254': 'utf-16le', '254,255': 'utf-16be' };

async function textOf(file) {
  const buffer = await file.arrayBuffer().catch(() => { throw refusal(`${file.name} cannot be read.`); });
  const content = new Uint8Array(buffer);
  const text = new TextDecoder(encodings[content.subarray(0, 2).join()] ?? 'utf-8').decode(content);
  // The decoder puts U+FFFD in place of invalid bytes, which would change a link.
  if (/[\0\ufffd]/.test(text)) throw refusal(`${file.name} is not a text file in UTF-8 or UTF-16.`);
  return text;
}

// readLinks skips empty lines and comments. Any other line that is not a link refuses the whole file, because it may
// have a name or a checksum, without which the download would be wrong.
export async function readLinks(file) {
  if (file.size > maxSize) throw refusal(`${file.name} is larger than ${bytes(maxSize)}. ${otherLists}`);
  const lines = (await textOf(file)).split(/\r\n|\r|\n/).map((line) => line.trim());
  const isEntry = (line) => line !== '' && !line.startsWith('#');
  const wrong = lines.findIndex((line) => isEntry(line) && !/^\w+:\/\/\S+$/.test(line));
  if (wrong >= 0) throw refusal(`Line ${wrong + 1} of ${file.name} is not a single link. ${otherLists}`);
  if (!lines.some(isEntry)) throw refusal(`${file.name} has no links.`);
  return lines.filter(isEntry);
}
