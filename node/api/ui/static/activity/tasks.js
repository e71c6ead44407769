// Tasks that need attention as rows of Activity.

import { nextAttempt, undelivered } from '../groups/describe.js';
import { explain } from '../lib/advice.js';
import { actionButton, address } from '../lib/widgets.js';
import { isCopyName } from '../syncs/title.js';
import { remark } from './cells.js';

// taskActions returns the buttons that deliver a task again, and that give it up.
export function taskActions(page, { id, status }, subject) {
  const button = (text, confirm) => actionButton(page, { text, subject, method: `TaskService/${text}Task`, request: { id }, confirm });
  const givingUp = { text: 'The task will not be delivered.' };
  return [button('Redeliver'), button(status === 'DEAD_LETTER' ? 'Delete' : 'Cancel', givingUp)];
}

function triggerAddress({ completionGroup, transfer, sync = '' }) {
  if (completionGroup) return address('sets', completionGroup);
  return transfer ? address('transfers', transfer) : address(isCopyName(sync) ? 'copies' : 'syncs', sync);
}

export function taskRow(page, task) {
  const name = task.completionGroup || task.transfer || task.sync || task.id;
  const status = undelivered(task);
  return {
    key: `tasks/${task.id}`,
    name,
    href: triggerAddress(task),
    kind: 'Task',
    kinds: [],
    texts: [task.id, task.target],
    section: 'attention',
    tone: 'failed',
    status,
    route: task.target,
    state: remark(status, explain(task.attention), nextAttempt(task)),
    wraps: true,
    created: task.createTime,
    time: task.finishTime ?? task.createTime,
    actions: taskActions(page, task, `the task of ${name}`),
  };
}
