// Package capacity shares the capacity of a cluster among its nodes. The [Balancer] places new and
// waiting work on the nodes with free slots, and [Links] divides the rates and budgets of network
// links. Package admission decides both for one node; this package carries the decisions between
// nodes. [Hosts] collects what all nodes use of each host.
//
// docs/adr/placement.md has the reasons for this design.
package capacity
