// Package apigate validates and authorizes API requests. It checks each request's host, origin,
// client certificate, media type, size and framing. A [Guard] then identifies the caller, selects the
// namespace and checks the caller's role against the table in rights.go. Rejected requests get an
// error with a stable code.
//
// See docs/adr/tokens.md for the design rationale.
package apigate
