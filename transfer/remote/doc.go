// Package remote defines remotes: named folders with stored credentials and server settings, which let requests
// use NAME:PATH without including secrets.
package remote
