// Package manage has the commands for things that exist: transfers, syncs, groups, completion groups,
// tasks, warm sets, remotes, nodes, links, namespaces, tokens and bindings. A file is named after its
// command.
package manage
