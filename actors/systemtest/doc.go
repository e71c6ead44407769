// Package systemtest runs whole actor systems for tests, mostly in virtual time. [InBubble] sets up one node, and
// [InCluster] several. The tests of transferactor, syncactor, completionactor and taskactor use it. Its own tests are
// those of what the actors share: takeovers, leases, slots and lists.
package systemtest
