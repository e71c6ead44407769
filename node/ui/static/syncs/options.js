// Form fields for the settings of a sync, and their conversion for the API.

import { inZone } from '../lib/format.js';

const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();

export const ifExistsField = {
  name: 'ifExists', label: 'If a different file exists',
  options: [['FAIL', 'Keep it, and report a failure'], ['SKIP', 'Keep it'], ['OVERWRITE', 'Replace it']],
};
export const deletesField = {
  name: 'deletes', label: 'Files that only the destination has',
  options: [['', 'Keep them'], ['OWN', 'Delete those that this sync has written or adopted'], ['ALL', 'Delete all of them']],
};
export const scheduleField = {
  name: 'schedule', label: 'Later runs',
  options: [['', 'On request'], ['900s', 'Every 15 minutes'], ['3600s', 'Every hour'], ['86400s', 'Every 24 hours'], ['cron', 'Cron expression']],
};
export const cronField = { name: 'cron', label: 'Cron expression', required: true, placeholder: '0 3 * * *', hint: `In the time zone ${timeZone}` };

export const scheduleOf = ({ schedule, cron }) => (schedule === 'cron' ? { cron: inZone(cron.trim(), timeZone) } : { every: schedule || undefined });
