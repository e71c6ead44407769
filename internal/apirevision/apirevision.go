// Package apirevision numbers the releases of the API, so that a server never executes a request that it may understand
// only in part. Version strings cannot serve for that, because development builds have arbitrary ones.
//
// A server skips the fields of a binary request that it does not know. So package client states its revision in the
// request's media type, as in "application/proto; revision=1". A server rejects a later revision than its own before it
// reads the body, and one without a revision rejects the unknown parameter. The check thus needs no request of its own,
// and also holds behind a load balancer whose nodes are being upgraded.
package apirevision

import (
	"fmt"
	"strconv"
)

// The revision of this source code, the release that has it, and the release before. They change together, after each
// release.
const (
	Current     = 1
	release     = "0.11.0"
	lastRelease = "0.10.0"
)

const (
	// Parameter is the parameter of a request's media type that holds the revision of the client.
	Parameter = "revision"
	// Header is the response header that holds the revision of the server.
	Header = "Godwit-Api-Revision"
)

// Parse returns the revision in a [Parameter] or [Header], or 0 if it is absent or not a number.
func Parse(text string) int {
	revision, _ := strconv.Atoi(text) // 0 for a syntax error
	return revision
}

// Advice returns the error message for a server or executable whose revision is lower than [Current].
func Advice(subject string) string {
	return fmt.Sprintf("%s is godwit %s or earlier; upgrade it to %s or later", subject, lastRelease, release)
}
