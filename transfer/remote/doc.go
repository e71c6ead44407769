// Package remote describes remotes: named folders that keep the credentials and settings for their
// server, so that a request can say NAME:PATH and carry no secret.
package remote
