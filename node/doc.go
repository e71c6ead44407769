// Package node configures, starts and stops one godwit process.
//
// It opens the stores and the HTTP client that a [config.Config] names, starts the actors with
// them, and serves the API. It holds the key that encrypts secrets. It has no rules about
// transfers.
//
// A [Node] serves on an address. [Attach] shares one node among the commands of a user who runs no
// server. [Doctor] checks a configuration without running it.
package node
