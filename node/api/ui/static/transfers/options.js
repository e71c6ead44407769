// Form fields for the options of a transfer, and their conversion for the API.

import { Failure } from '../lib/api.js';

const mebibyte = 2 ** 20;

export const priorityField = { name: 'priority', label: 'Priority', options: [['DEFAULT', 'Default'], ['HIGH', 'High'], ['LOW', 'Low']] };
export const rateField = { name: 'limitRate', label: 'Rate limit in MiB per second', type: 'number', min: 0, step: 'any', placeholder: 'No limit' };
export const headersField = { name: 'headers', label: 'Headers, one per line', rows: 2, spellcheck: 'false', placeholder: 'Name: value' };

// rateFieldOf shows the limit of a transfer or of a sync's template.
export const rateFieldOf = ({ limitRate, limitRateSchedule }) => ({
  ...rateField, value: formatRate(limitRate), ...(limitRateSchedule && { placeholder: limitRateSchedule, hint: 'A rate replaces the schedule; 0 means no limit.' }),
});

export const lines = (text) => text.split('\n').map((line) => line.trim()).filter(Boolean);

export const parseRate = (text) => String(Math.ceil(text * mebibyte));
export const formatRate = (limitRate) => (Number(limitRate) > 0 ? String(Number((limitRate / mebibyte).toPrecision(4))) : '');

export function parseHeaders(text) {
  return lines(text).map((line, i) => {
    const colon = line.indexOf(':');
    // The message does not quote the line, which may be a secret.
    if (colon < 1) throw new Failure(400, { field: 'transfer.headers', message: `Header ${i + 1} must have the form "Name: value".` });
    return { name: line.slice(0, colon).trim(), value: line.slice(colon + 1).trim() };
  });
}

// requestOptions returns the settings that a transfer and the template of a sync have in common.
export const requestOptions = ({ priority, limitRate }) => ({ priority, limitRate: parseRate(limitRate) });

// withHeaders adds the headers of the form to those of an endpoint's login.
export const withHeaders = (place, text) => ({ ...place, headers: [...place.headers ?? [], ...parseHeaders(text)] });
