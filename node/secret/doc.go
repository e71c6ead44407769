// Package secret manages a node's keys. It reads key files, checking their permissions, and uses the
// keys to encrypt secrets in stored records.
//
// For evaluation and small installations, [InitAuthority] creates a folder with a CA, the shared
// cluster keys and an API token, and [IssueNode] and [IssueClient] issue certificates. These functions
// never overwrite files, renew or revoke certificates, or read certificates from other locations.
//
// See docs/adr/secrets.md for the design rationale.
package secret
