// Package groupactor has the actors of transfer groups, completion groups and tasks. The packages
// group, completion and task of package transfer make the decisions.
//
// The files requests*.go send requests to these actors on any node; each request may be repeated.
// The files delivery*.go make the attempts of tasks: they call webhooks, run commands, create
// transfers and send notifications.
//
// The package does not know the nodes: it sends requests through [Cluster].
package groupactor
