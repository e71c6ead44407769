// The completion group of the downloads of one dialog. It stays open as long as the dialog, so that a URL that is
// corrected after a rejection joins the others.

import { randomName } from '../files/request.js';
import { Failure, call } from '../lib/api.js';
import { taskOf } from './then.js';

const enableAfter = '3600s'; // A task still runs if the tab is closed while its files are being added.

// Activity shows only the group, so that of a single file is named after the file.
const groupName = ({ sources, plainName }) => randomName(sources.length > 1 ? 'downloads' : plainName.slice(0, 40) || 'download').slice(0, -8);

async function exists(id) {
  try {
    await call('CompletionService/GetCompletionGroup', { id });
    return true;
  } catch (error) {
    if (error.code === 'completion.not_found') return false;
    if (!error.transient) error.field = 'completionGroup';
    throw error;
  }
}

// openGroup sets job.group, unless a single download needs none. The caller counts the downloads that it adds. created
// is the response that has created the group, and is absent for somebody else's.
export async function openGroup(job, values) {
  const task = taskOf(values);
  const named = values.completionGroup?.trim();
  const settings = JSON.stringify([named, task]);
  if (job.group?.settings === settings) return;
  await closeGroup(job);
  if (named && await exists(named)) {
    if (task) throw new Failure(400, { field: 'completionGroup', message: 'This group exists and has its own task. Enter a new name, or choose “Do nothing”.' });
    job.group = { id: named, settings, added: 0 };
  } else if (named || task || job.draft.sources.length > 1) {
    const completionGroup = { id: named || groupName(job.draft), autoEnableAfter: enableAfter, ...task };
    const created = await call('CompletionService/CreateCompletionGroup', { completionGroup });
    job.group = { id: created.id, settings, added: 0, created };
  }
}

// closeGroup enables a group that the dialog has created, or deletes it if it is empty.
export async function closeGroup(job) {
  const { id, added, created } = job.group ?? {};
  job.group = undefined;
  if (created) await call(`CompletionService/${added > 0 ? 'Enable' : 'Delete'}CompletionGroup`, { id });
}
