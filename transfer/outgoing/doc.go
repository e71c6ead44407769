// Package outgoing names the protocols of uploads, and describes the session that an upload has on
// its server.
//
// This package is not a supported API, and may change in any release.
package outgoing
