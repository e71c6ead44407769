// Package location parses URLs from users and from redirects, and keeps their paths as they were
// written.
package location
