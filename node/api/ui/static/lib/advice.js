// What a user of the page can do about an error, by its code.

import { localTimes } from './format.js';

const checkLogin = 'Check the user name and the password or key. For a remote, edit them under Remotes.';
const checkAddress = 'Check the host and the port, and that the server is running.';
const chooseName = 'Choose another name.';

const advice = {
  'auth.denied': 'Sign in with a token whose role allows this.',
  'checksum.mismatch': 'Check that the checksum belongs to this version of the file.',
  'dest.busy': 'Wait for the other transfer, or cancel it under Activity.',
  'dest.exists': 'To overwrite it, choose “Replace it” for “If a different file exists”.',
  'dest.invalid': 'Choose another destination.',
  'dns.not_found': 'Check the spelling of the host name.',
  'egress.denied': 'Ask the operator of godwit to allow this address.',
  'filter.invalid': 'Write one pattern per line, such as *.csv. An exclusion wins over an inclusion.',
  'list.denied': 'Check the credentials and the folder permissions.',
  'login.refused': checkLogin,
  'name.collision': 'Rename or exclude one of the two files.',
  'net.connect': checkAddress,
  'net.timeout': checkAddress,
  'path.denied': 'Choose a folder that Files offers, or ask the operator of godwit to allow this one.',
  'remote.exists': chooseName,
  'remote.in_use': 'Delete its syncs, copies and warm sets first, and wait for its transfers to finish.',
  'remote.not_found': 'Check the name under Remotes.',
  'remote.read_only': 'Choose another location, or clear “Read-only” under Remotes.',
  'remote.secret': 'Enter the secret again under Remotes.',
  'ssh.host_key': 'Ask the operator of that server for its fingerprint, and enter it as the host key under Remotes.',
  'store.denied': 'Check the permissions, or the credentials under Remotes.',
  'store.full': 'Free up space at the destination.',
  'sync.not_previewed': 'Run it again, and review the new dry run.',
  'tls.verify': 'If a private CA has signed the certificate, add the server with that CA under Remotes.',
};

export const needsLogin = (error) => error?.code === 'login.refused' || (error?.code === 'http.status' && error.webErrorStatus === 'UNAUTHORIZED');

// A message states the cause first. Clauses with advice may follow. A name such as "Smith; Jones.txt" begins none.
const clausesOf = (message) => message.split(/(?=\. |; (?![A-Z][a-z]{2}|[\w-]+[./]\w))/);
const namesCommand = (clause) => /\s--?[a-z]|godwit (sync|remote|transfer|whoami)\b/.test(clause);

// explain returns the cause of an error with the advice for its code. The server's advice stays if it needs no
// command line, or if the page has none. own has the advice of one screen.
export function explain({ code, message, webErrorStatus }, own = {}) {
  const key = needsLogin({ code, webErrorStatus }) ? 'login.refused' : code;
  const remedy = own[key] ?? advice[key];
  const clauses = clausesOf(localTimes(message));
  const end = clauses.findIndex((clause, i) => i > 0 && namesCommand(clause));
  if (!remedy || (end < 0 && clauses.length > 1)) return clauses.join('');
  return `${(end < 0 ? clauses : clauses.slice(0, end)).join('')}. ${remedy}`;
}

// asSentence adapts a line that explains a transfer. It drops the flags of the command line, and the speed and the time
// left, for which the screen has newer figures.
export const asSentence = (reason) => localTimes(reason)
  .replace(/; more connections may help| \(--[a-z-]+\)|, about \w+ left$/g, '')
  .replace(/: [\d.]+ \w+\/s over /, ' over ')
  .replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase())
  .replace(/[^.]$/, '$&.');
