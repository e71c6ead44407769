// Package secret handles the keys of a node. It reads files that only their owner may read, and
// encrypts the secrets in records with the keys from such a file.
//
// For a trial or a small installation, [InitAuthority] creates a folder with a CA, the keys that all
// nodes share and the API token, and [IssueNode] and [IssueClient] add certificates. They never
// overwrite a file, never renew or revoke anything, and never read certificates from elsewhere.
//
// docs/adr/secrets.md has the reasons for this design.
package secret
