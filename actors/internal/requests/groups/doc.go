// Package groups sends requests to transfer group, completion group and task actors on any node. All requests are
// safe to retry. The package's tests cover the three actors together.
package groups
