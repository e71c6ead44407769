// Who the user is, and what the user's role allows in the selected namespace.

import { Failure, call, useNamespace } from './api.js';

export let caller; // undefined until identify has succeeded

export async function identify(signal) {
  caller ??= await call('TeamService/GetCaller', {}, signal);
  useNamespace(caller.namespace); // a user with roles in several namespaces must name one in each call
}

// may only decides what the page offers. The server checks each call.
export const may = (method) => caller?.methods.includes(method) ?? false;

// need ends a screen that is useless without a method.
export function need(method, activity) {
  if (!may(method)) throw new Failure(403, { message: `Your role cannot ${activity}.` });
}

// namespaceAddress is the address of a section in another namespace, or with '' in the user's
// own. Opening it loads a new document, so no data of the old namespace remains.
export const namespaceAddress = (namespace, section = '') => `./${namespace && `?${new URLSearchParams({ namespace })}`}${section && `#/${section}`}`;
