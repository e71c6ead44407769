// Package outgoing names the protocols of uploads, and describes the session that an upload has on
// its server.
package outgoing
