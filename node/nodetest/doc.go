// Package nodetest has what the tests of package node share with those of package systemtest: nodes and clusters
// in real or virtual time, their clients, and checks of what they leave behind.
//
// It does not import package node, because the tests within that package could then not import it. A function that
// starts a node takes the constructor as an argument.
package nodetest
