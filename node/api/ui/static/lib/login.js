// Logins at other servers. The API takes them as a header, never in a URL.

import { decoded, isBucketURL } from './format.js';

// splitLogin takes the user and the password out of a URL. The last @ ends them, because a user may be an email address.
export function splitLogin(text) {
  const match = !isBucketURL(text) && text.match(/^(\w+:\/\/)([^/?#:]*)(?::([^/?#]*))?@(.*)$/s);
  if (!match) return { url: text, user: '', password: '' };
  const [, scheme, user, password = '', rest] = match;
  return { url: scheme + rest, user: decoded(user), password: decoded(password) };
}

export function loginHeader(user, password) {
  const octets = new TextEncoder().encode(`${user}:${password}`);
  return { name: 'Authorization', value: `Basic ${btoa(String.fromCharCode(...octets))}` };
}

// hostOf includes the port.
export const hostOf = (url) => splitLogin(url).url.split('/')[2];

export const takesLogin = (url) => /^(s?ftp|http|webdav)\w*:\/\//i.test(url);
export const isSFTP = (url) => /^sftp:\/\//i.test(url);
