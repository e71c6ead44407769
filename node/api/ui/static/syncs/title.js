// Copies and moves are syncs with generated names. The page titles them by what they copy.

import { count, fileName } from '../lib/format.js';
import { address } from '../lib/widgets.js';

export const isCopyName = (name) => /^(get|cp|mv|copy|move)-[0-9a-f]{16}$/.test(name);
export const isCopy = (sync) => Boolean(sync.oneOff) && isCopyName(sync.name);

export const sectionOf = (sync) => (isCopy(sync) ? 'copies' : 'syncs');
export const syncAddress = (sync, params) => address(sectionOf(sync), sync.name, params);

export function kindOf(sync) {
  if (!isCopy(sync)) return 'Sync';
  return sync.removeSource ? 'Move' : 'Copy';
}

const maxLabel = 60; // characters, of up to 4 bytes each

// itemLabel makes a path fit into a label, which cannot have control characters. The API does not return the paths of a selection.
export function itemLabel(path) {
  let label = '';
  for (const { segment } of new Intl.Segmenter().segment(path.replace(/\p{Cc}/gu, ' ').replace(/\p{Bidi_Control}/gu, ''))) {
    if ([...label, ...segment].length > maxLabel) return `${label}…`;
    label += segment;
  }
  return label;
}

const folderName = ({ url, remote }) => (remote ? `${fileName(url)} (${remote})` : fileName(url));

function subject({ template, filter }) {
  const { item } = template.labels;
  const n = filter?.fileCount;
  if (item) return n > 1 ? `${item} and ${n - 1} more` : item;
  return `${n > 0 ? `${count(n, 'item')} of ` : ''}${folderName(template.source)}`;
}

// A sync whose record cannot be read has no template.
export function titleOf(sync) {
  if (!sync.template) return sync.name;
  if (!isCopy(sync)) return sync.template.labels.title || sync.name;
  return `${kindOf(sync)} of ${subject(sync)} to ${folderName(sync.template.destination)}`;
}
