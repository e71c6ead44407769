// Package lease holds the lease of this node: one record in the state store for each node.
//
// A lease is renewed while the node works. A late lease suspends the work, which [Guard] enforces;
// only a lease that another node has revoked ends it. A node without work marks its lease as idle
// and reads it instead of renewing it. The package never stops work itself: it sends a message to
// the actor that runs the work.
package lease
