// Package group controls the order and concurrency of the transfers in a transfer group. Like package transfer,
// it is pure.
//
// See docs/adr/groups.md for the design rationale.
//
// # Order
//
// Members run in order of rank: their creation time plus a priority offset ([request.Rank]). Moving a member
// assigns it a position, a time that replaces its creation time and ranks it between its new neighbors. A later
// member with a higher priority may still run before it.
//
// # Permits
//
// A member needs a permit to run. The number of permits never exceeds the group's limit; a revoked permit counts until
// the member confirms its release. A member holds its permit until it finishes, is paused or waits for a retry.
// It can be preempted by a member that is moved to the front, but not by one with a higher priority. With
// strict order, a paused or waiting member keeps its position and blocks those behind it.
package group
