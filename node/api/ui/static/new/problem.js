// Finds the field of the dialog New that an error is about, and words its advice for this dialog.

import { culpritOf } from '../lib/dialog.js';
import { usableAdvice } from './destination.js';

// The fields that have other names in a request, or that the code of an error points to.
const aliases = [
  ['urls', /source|^list\./],
  ['destination', /\bdest/],
  ['sha256', /checksum/],
  ['webhook', /webhook/],
  ['exec', /exec/],
  ['channel', /notifications/],
  ['completionGroup', /completion_?group/i],
  ['group', /group/],
  ['startTime', /start/],
  ['deletes', /delete/],
];

const selectionAdvice = 'Choose another destination. For a subfolder of the source, select items that do not contain it under Files. '
  + 'For a folder above, select items that are not named like the folder they leave. Neither works for a sync that deletes.';

// problemOf returns the message, and the name of the field if the form shows it.
export function problemOf(failure, { values, kind, places }) {
  const name = culpritOf(failure, Object.keys(values), aliases);
  if (name !== 'destination') return { name, message: failure.message };
  const advice = {
    'path.denied': 'Choose another folder.', // The server has named the allowed ones.
    'dest.invalid': kind === 'folder' ? selectionAdvice : usableAdvice(places),
  };
  return { name, message: failure.withAdvice(advice).message };
}
