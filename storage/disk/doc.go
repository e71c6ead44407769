// Package disk contains helpers for packages that keep files on a local disk: syncing, file locks,
// and the classification of system errors.
package disk
