// Package capacity balances load across a cluster. [Balancer] places new and waiting jobs on nodes with free slots,
// [Links] divides the rates and budgets of network links, and [Hosts] collects per-host usage from all nodes. Package
// admission makes the decisions on each node; this package communicates them between nodes.
//
// See docs/adr/placement.md for the design rationale.
package capacity
