// Package disk contains helpers for packages that keep files on a local disk: syncing, file locks,
// and the classification of system errors.
//
// This package is not a supported API, and may change in any release.
package disk
