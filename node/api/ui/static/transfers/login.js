// The form that asks for a user and a password when a server has refused a transfer.

import { needsLogin } from '../lib/advice.js';
import { call } from '../lib/api.js';
import { field } from '../lib/dialog.js';
import { h } from '../lib/dom.js';
import { hostOf, loginHeader, takesLogin } from '../lib/login.js';
import { may } from '../lib/session.js';
import { lossOf, serverOf } from './describe.js';
import { continuations } from './edit.js';

const update = 'TransferService/UpdateTransfer';

export function loginForm(page, t) {
  const { url = '', remote } = serverOf(t) ?? {};
  const continuation = continuations[t.status];
  if (!may(update) || !continuation || !needsLogin(t.error) || remote || !takesLogin(url)) return null;
  if (takesLogin(t.source?.url) && takesLogin(t.destination?.url)) return null; // an error does not say which server has refused
  const loss = lossOf(t);
  const onsubmit = (event) => {
    event.preventDefault();
    const { user, password } = event.target.elements;
    page.user = user.value.trim();
    page.attempt('Log in', async () => {
      await call(update, { id: t.id, headers: [loginHeader(page.user, password.value)] });
      await call(continuation.method, { id: t.id });
      page.say('The transfer was started with the new credentials.');
    });
  };
  return h('form', { key: 'login', class: 'card pad note approval login', onsubmit },
    h('h2', {}, `Log in to ${hostOf(url)}`),
    field({ name: 'user', label: 'User', value: page.user, required: true, pattern: '[^:]+', title: 'A user name cannot contain a colon.', autocomplete: 'off', autocapitalize: 'off' }),
    field({ name: 'password', label: 'Password', type: 'password', autocomplete: 'new-password', hint: 'It is stored encrypted and never shown.' }),
    loss && h('p', { class: 'bad' }, `The transfer ${loss}.`),
    h('button', { class: loss ? 'danger' : 'primary' }, 'Log in and retry'));
}
