// Package nodetest provides test helpers shared by packages node and systemtest: nodes and clusters that run in
// real or virtual time, clients for them, and checks of their final state.
//
// To avoid an import cycle with the tests in package node, it does not import that package. Functions that start
// a node take its constructor as an argument instead.
package nodetest
