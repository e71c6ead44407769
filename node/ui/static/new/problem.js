// Finds the field of the dialog New that an error is about, and words its advice for this dialog.

import { usableAdvice } from './destination.js';

// The fields of the form, by the path in a request or else the code of an error.
const culprits = [
  ['urls', /source|^list\./],
  ['destination', /\bdest/],
  ['sha256', /checksum/],
  ['webhook', /webhook/],
  ['exec', /exec/],
  ['channel', /notifications/],
  ['completionGroup', /completion_?group/i],
  ['group', /group/],
  ['startTime', /start/],
  ['limitRate', /limit_?rate/i],
  ['headers', /headers/],
  ['cron', /cron/],
  ['include', /include/],
  ['exclude', /exclude/],
  ['deletes', /delete/],
  ['name', /\.name$/],
];

const selectionAdvice = 'Choose another destination. For a subfolder of the source, select items that do not contain it under Files. '
  + 'For a folder above, select items that are not named like the folder they leave. Neither works for a sync that deletes.';

// problemOf returns the message, and the name of the field if the form shows it.
export function problemOf(failure, { values, kind, places }) {
  const subject = failure.field || failure.code;
  const name = subject in values ? subject : culprits.find(([field, pattern]) => field in values && pattern.test(subject))?.[0];
  if (name !== 'destination') return { name, message: failure.message };
  const advice = {
    'path.denied': 'Choose another folder.', // The server has named the allowed ones.
    'dest.invalid': kind === 'folder' ? selectionAdvice : usableAdvice(places),
  };
  return { name, message: failure.withAdvice(advice).message };
}
