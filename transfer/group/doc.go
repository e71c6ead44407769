// Package group decides in which order the members of a transfer group run, and how many at a
// time. It is pure, as package transfer is.
//
// # Order
//
// Members run in the order of their rank: the time of creation plus an offset for the priority
// ([request.Rank]). A move records a place, so that the rank fits between those of the neighbors.
// A member of higher priority that comes later may still run before a moved one.
//
// # Turns
//
// A member runs only while it has a turn. There are never more turns than the group's limit; a
// revoked turn counts until the member confirms that it gave it back. A member keeps its turn
// until it ends, is paused or waits for a retry. A member of higher priority does not take its
// turn, only one that is moved to the front does. With strict order a paused or waiting member
// keeps its place, and those behind it wait.
package group
