// Package warmactor has the actor of a warm set, which keeps a list of downloads up to date.
// Package warm makes the decisions.
package warmactor
