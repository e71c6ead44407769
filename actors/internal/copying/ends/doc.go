// Package ends returns the backends for the source, the destination and the other URLs of a transfer:
// with the settings of the command or the namespace that the transfer belongs to, and fenced by the
// lease of the node.
package ends
