// Package systemtest runs complete actor systems for tests, mostly in virtual time. [InBubble] starts one node and [InCluster]
// starts several. The package's own tests cover behavior shared by all actors, such as failover, leases and scheduling.
package systemtest
