// Package node configures, starts and stops a godwit node.
//
// It opens the stores and HTTP client described by a [config.Config], starts the actor system and
// serves the API. It also holds the key that encrypts secrets. It contains no transfer logic.
//
// A [Node] listens on a network address. [Attach] runs one inside a command or program.
// [Doctor] checks a configuration without starting a node.
package node
