// Starts or resumes a run that may replace, delete or remove files. A dry run comes first, and the run is
// bound to it.

import { dryRunLoss, previewView, resultOf } from '../files/preview.js';
import { call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';

const method = 'SyncService/RunSync';

export async function runPreviewed(page, { name }, text) {
  const label = `${text} ${name}`;
  page.say(`${label}: comparing the folders …`);
  const started = await call(method, { name, dryRun: true });
  page.reload();
  const preview = await resultOf(started, page.closed);
  const loss = dryRunLoss(preview);
  if (loss && !await ask({ title: `${label}?`, content: previewView(preview), action: `${text} now: ${loss}`, danger: true })) {
    page.say(`${label}: nothing was started.`);
    return;
  }
  await call(method, { name, preview: preview.id });
  page.say(`${label}: done.`);
}
