// Package request defines [Spec], which holds everything that a user can set for a transfer.
// [Normalize] validates a Spec and returns its canonical form.
//
// This package is not a supported API, and may change in any release.
package request
