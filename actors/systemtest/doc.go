// Package systemtest has the tests that run whole actor systems, on one node or several, mostly in virtual
// time. world_test.go sets up one node, and cluster_test.go a cluster.
//
// This package is not a supported API, and may change in any release.
package systemtest
