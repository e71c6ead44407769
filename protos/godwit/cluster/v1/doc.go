// Package clusterv1 has the messages between nodes.
//
// This package is not a supported API, and may change in any release.
package clusterv1
