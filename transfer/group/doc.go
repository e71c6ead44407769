// Package group decides in which order the members of a transfer group run, and how many at a time.
// Like package transfer, it is pure.
//
// docs/adr/groups.md has the reasons for this design.
//
// # Order
//
// Members run in the order of their rank, which is the time of creation plus an offset for the
// priority ([request.Rank]). Moving a member records a position for it: a time that replaces its
// creation time, chosen so that its rank is between the ranks of its new neighbors. A later member
// of higher priority may still run before a moved member.
//
// # Turns
//
// A turn is a member's permission to run. There are never more turns than the group's limit; a
// revoked turn counts until the member confirms its release. A member keeps its turn until it ends,
// is paused or waits for a retry. It loses its turn to a member that is moved to the front, but not
// to a member of higher priority. With strict order, a paused or waiting member keeps its position,
// and the members behind it wait.
package group
