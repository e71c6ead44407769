// Package ends provides the storage backends for a transfer's source, destination and other URLs. The backends use
// the settings of the transfer's command or namespace and are fenced by the node's lease.
package ends
