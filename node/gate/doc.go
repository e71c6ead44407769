// Package gate decides which requests reach the API: by host, origin, certificate,
// media type, size and form. It says why the others do not, with a stable code.
package gate
