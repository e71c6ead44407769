// Package content describes content by its size, its version on a server, and its checksums.
//
// This package is not a supported API, and may change in any release.
package content
