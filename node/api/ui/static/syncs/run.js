// Starts or resumes a run that may replace, delete or remove files. A dry run comes first, and the run is
// bound to it.

import { dryRunLoss, previewView, resultOf } from '../files/preview.js';
import { call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { titleOf } from './title.js';

const method = 'SyncService/RunSync';

const retryAdvice = { 'state.conflict': 'Choose Run or Resume instead.' };

// With failed, the run covers only the failed files, and the user always sees its dry run.
export async function runPreviewed(page, sync, text, { failed } = {}) {
  const { name } = sync;
  const label = failed ? text : `${text} ${titleOf(sync)}`;
  page.say(`${label}: comparing the folders …`);
  const started = await call(method, { name, failed, dryRun: true }).catch((error) => { throw failed ? error.withAdvice(retryAdvice) : error; });
  page.reload();
  const preview = await resultOf(started, page.closed);
  const loss = dryRunLoss(preview);
  if ((loss || failed) && !await ask({ title: `${label}?`, content: previewView(preview), action: `${text} now${loss && `: ${loss}`}`, danger: Boolean(loss) })) {
    page.say(`${label}: nothing was started.`);
    return;
  }
  const run = await call(method, { name, failed, preview: preview.id });
  if (run.paused && text === 'Resume') await call('SyncService/ResumeSync', { name }); // a run leaves the schedule paused
  page.say(`${label}: started.`);
}
