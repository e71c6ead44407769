// Package gate decides which requests reach the API, based on host, origin, certificate, media
// type, size and form. A refused request gets an error with a stable code.
package gate
