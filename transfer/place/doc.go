// Package place parses the sources and destinations of transfers: URLs, file paths and object
// keys. It normalizes them, removes their secrets for display, and derives file names from them.
package place
