// Package groups sends requests to the actors of transfer groups, completion groups and tasks, on any
// node. Each request may be repeated. Its tests run these three actors together.
package groups
