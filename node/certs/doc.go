// Package certs creates the credentials for a trial or a small installation: a CA, certificates of
// nodes and clients, the keys that all nodes share, and the API token.
//
// The package owns the folder that it creates, including its files and their permissions. It never
// overwrites a file, never renews or revokes anything, and never reads certificates from elsewhere.
package certs
