// The dialog that adds or changes a remote. Each field is named after its path in the message.

import { Failure, call } from '../lib/api.js';
import { ask } from '../lib/dialog.js';
import { isSFTP, splitLogin } from '../lib/login.js';
import { Trial } from './trial.js';

const masked = { type: 'password', autocomplete: 'new-password' };

// schemes matches the URLs to which a field applies.
const allFields = [
  { name: 'url', label: 'URL of the folder', required: true, hint: 'Such as s3://bucket/folder/, sftp://user@host/folder/ or webdavs://host/folder/' },
  { name: 's3.endpoint', label: 'Endpoint', schemes: /^(s3|az|gs):/i, hint: 'The URL of the server, unless it is the default' },
  { name: 's3.region', label: 'Region', schemes: /^s3:/i },
  { name: 'user', label: 'User or account', schemes: /^(?!s3:|file:)\w+:/i },
  { name: 'secret.accessKeyId', label: 'Access key ID', schemes: /^s3:/i },
  { name: 'secret.secretAccessKey', label: 'Secret access key', schemes: /^s3:/i, ...masked },
  { name: 'secret.credentials', label: 'Key, SAS token, connection string or JSON key', schemes: /^(az|gs):/i, ...masked },
  { name: 'secret.password', label: 'Password', schemes: /^(s?ftp|http|webdav)\w*:/i, ...masked },
  { name: 'secret.token', label: 'Or a bearer token', schemes: /^(http|webdav)s?:/i, ...masked },
  { name: 'secret.privateKey', label: 'Or a private key without a passphrase', schemes: /^sftp:/i, rows: 2, class: 'masked' },
  { name: 'hostKey', label: 'Host key', schemes: /^sftp:/i, placeholder: 'SHA256:…', hint: 'Leave it empty to be shown the fingerprint of the server' },
  { name: 'caCertificates', label: 'CA certificates', schemes: /^(s3|az|gs|https|webdavs|ftps):/i, rows: 2, hint: 'PEM; only for a private CA' },
  { name: 'readOnly', label: 'Read-only', type: 'checkbox' },
];
const nameField = { name: 'name', label: 'Name', required: true, hint: 'Letters, digits, - and _' };
const clearField = { name: 'clearSecret', label: 'Remove the stored secret', type: 'checkbox' };

const isSecret = (path) => path.startsWith('secret.');
const valueAt = (remote, path) => path.split('.').reduce((part, name) => part?.[name], remote) ?? '';

// editRemote adds a remote if none is given; draft has its first values. It resolves to null if the user goes back.
// onTested gets the saved remote if its settings have passed a test.
export function editRemote(remote, { draft = remote, onTested } = {}) {
  const trial = new Trial();
  return ask({
    title: remote ? `Edit ${remote.name}` : 'Add a remote',
    text: remote?.secretKind ? `Leave the secret empty to keep the stored ${remote.secretKind}.` : 'The secret is stored encrypted and never shown.',
    action: 'Save',
    fields: ({ url = draft?.url ?? '', hostKey = draft?.hostKey ?? '' }) => [
      !remote && nameField, ...fieldsFor(draft, url.trim()), remote?.secretKind && clearField, ...trial.fields(url.trim(), hostKey.trim()),
    ].filter(Boolean),
    submit: async (entered, signal) => {
      const values = settingsIn(entered);
      const wanted = messageOf(values);
      const testable = isSFTP(wanted.url) && (!remote || wanted.secret);
      if (testable) values.hostKey = await trial.run(wanted, entered, signal);
      const saved = await (remote ? update(remote, values) : call('RemoteService/CreateRemote', { remote: messageOf(values) }));
      if (testable && !entered.untested) onTested?.(saved);
    },
  });
}

// settingsIn returns the values of the remote's own fields, with a login moved out of the URL.
function settingsIn(entered) {
  const names = [nameField, ...allFields, clearField].map(({ name }) => name).filter((name) => name in entered);
  const values = Object.fromEntries(names.map((name) => [name, entered[name]]));
  const { url, user, password } = splitLogin(values.url.trim());
  if (user && values.user?.trim() && user !== values.user.trim()) {
    throw new Failure(400, { message: 'The URL and the field “User or account” name different users. Remove one of them.' });
  }
  if (user) values.user = user;
  if (password) values['secret.password'] ||= password;
  return { ...values, url };
}

function fieldsFor(remote, url) {
  return allFields
    .filter(({ name, schemes }) => !schemes || schemes.test(url) || valueAt(remote, name))
    .map(({ schemes, ...props }) => ({
      placeholder: props.name === 'user' && splitLogin(url).user,
      autocomplete: 'off', spellcheck: 'false', ...props, [props.type === 'checkbox' ? 'checked' : 'value']: valueAt(remote, props.name),
    }));
}

// Only a password may begin or end with a space. A text area drops carriage returns.
const cleaned = (path, value) => (typeof value === 'boolean' || path === 'secret.password' ? value : value.replaceAll('\r', '').trim());

function messageOf(values) {
  const remote = {};
  for (const [path, typed] of Object.entries(values)) {
    const [first, second] = path.split('.');
    const value = cleaned(path, typed);
    if (value) remote[first] = second ? { ...remote[first], [second]: value } : value;
  }
  return remote;
}

// update sends only what has changed, so settings without a field stay.
async function update(remote, { clearSecret, ...values }) {
  const changed = Object.keys(values).filter((path) => cleaned(path, values[path]) !== cleaned(path, valueAt(remote, path)));
  const paths = changed.filter((path) => !isSecret(path));
  if (clearSecret || changed.some(isSecret)) paths.push('secret');
  if (paths.length === 0) return remote;
  return call('RemoteService/UpdateRemote', { remote: { ...messageOf(values), name: remote.name }, updateMask: paths.join() });
}
