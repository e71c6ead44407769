// Package apigate decides which requests reach the API. It checks their host, origin, certificate,
// media type, size and form. For every route, a [Guard] then decides who the caller is, in which
// namespace the call works, and whether the caller's role allows it; the table is in rights.go.
// A refused request gets an error with a stable code.
//
// docs/adr/tokens.md has the reasons for this design.
package apigate
