// Package clusterv1 defines the messages exchanged between nodes.
package clusterv1
