// The status of a warm set and its main action, as the list and the detail screen show them.

import { actionButton, badge } from '../lib/widgets.js';

export function statusBadge(set) {
  if (set.running) return badge('running', 'Running');
  if (set.error) return badge('failed', 'Failed');
  if (set.counts.failed > 0) return badge('failed', 'Incomplete');
  return set.runTime ? badge('completed', 'Completed') : badge('idle', 'Not run yet');
}

const runWarning = { text: 'The run replaces the files of the set that have changed on the server or at the destination, and removes surplus versions. There is no dry run.' };

export const runButton = (page, { name }) => actionButton(page, {
  text: 'Run', subject: name, method: 'WarmService/RunWarmSet', request: { name }, confirm: runWarning,
});
