// The status of a warm set and its main action, as the list and the detail screen show them.

import { actionButton, badge } from '../lib/widgets.js';

// statusOf returns a tone and a text.
export function statusOf(set) {
  if (set.running) return ['running', 'Running'];
  if (set.error) return ['failed', 'Failed'];
  if (set.counts.failed > 0) return ['failed', 'Incomplete'];
  return set.runTime ? ['completed', 'Completed'] : ['idle', 'Not run yet'];
}

export const statusBadge = (set) => badge(...statusOf(set));

const runWarning = { text: 'The run replaces the files of the set that have changed on the server or at the destination, and removes surplus versions. There is no dry run.' };

export const runButton = (page, { name }) => actionButton(page, {
  text: 'Run', subject: name, method: 'WarmService/RunWarmSet', request: { name }, confirm: runWarning,
});
