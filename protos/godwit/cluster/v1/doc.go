// Package clusterv1 has the messages between nodes.
package clusterv1
