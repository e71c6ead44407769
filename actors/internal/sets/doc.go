// Package sets has the actors of completion groups, transfer groups and tasks. Each of these is an
// entity: one record, with an actor while there is something to do.
//
// entity.go has the shared code, which reads the record, passes requests to the logic of the
// entity's kind, and writes the record before effects are executed. The packages completion, group
// and task of package transfer make the decisions.
//
// The files requests*.go send requests to entities on any node; each request may be repeated. The
// files delivery*.go make the attempts of tasks: they call webhooks, run commands, create transfers
// and send notifications.
//
// The package does not know the nodes: it sends requests through [Cluster].
package sets
