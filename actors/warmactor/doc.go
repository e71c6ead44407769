// Package warmactor implements the warm set actor, which keeps a list of downloads up to date. The decision logic is
// in package warm.
package warmactor
