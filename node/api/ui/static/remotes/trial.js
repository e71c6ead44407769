// Tries the settings of an SFTP remote while its dialog is open, so that nothing has to be entered twice.

import { Failure } from '../lib/api.js';
import { hostOf, isSFTP, loginHeader } from '../lib/login.js';
import { compareAdvice, fingerprintView, tryListing } from './hostkey.js';

const advice = {
  'login.refused': 'Check the user, and the password or the private key.',
  'source.not_found': 'A path that begins with /~/ is in the home folder of the user.',
  'ssh.host_key': 'Ask the operator of the server whether its key has changed.',
};

// Each fingerprint has its own checkbox, so that a confirmation never applies to another one.
const trustName = (fingerprint) => `trust-${fingerprint}`;

export class Trial {
  #fingerprints = new Map(); // of unknown servers, by host
  #failed = false;

  // fields returns the questions that earlier attempts have raised.
  fields(url, hostKey) {
    if (!isSFTP(url)) return [];
    const fingerprint = !hostKey && this.#fingerprints.get(hostOf(url));
    return [
      fingerprint && { name: trustName(fingerprint), type: 'checkbox', required: true, label: fingerprintView(url, fingerprint), hint: compareAdvice },
      this.#failed && { name: 'untested', type: 'checkbox', label: 'Save without a test' },
    ];
  }

  // run returns the host key to store, or throws a Failure. values are those of the dialog.
  async run({ url, user = '', secret = {}, hostKey }, values, signal) {
    const shown = this.#fingerprints.get(hostOf(url));
    const trusted = hostKey ?? (values[trustName(shown)] ? shown : '');
    if (values.untested) return trusted;
    const headers = user ? [loginHeader(user, secret.password ?? '')] : [];
    const error = await tryListing({ url, headers, network: { hostKey: trusted, clientKey: secret.privateKey } }, signal);
    if (!error) return trusted;
    this.#failed = !error.hostKey;
    if (this.#failed) throw error.withAdvice(advice);
    this.#fingerprints.set(hostOf(url), error.hostKey);
    throw new Failure(400, { message: 'This server is new. Confirm its fingerprint, and save again.' });
  }
}
