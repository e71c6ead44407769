// Package request defines [Spec], which holds everything that a user can set for a transfer.
// [Normalize] validates a Spec and returns its canonical form.
package request
