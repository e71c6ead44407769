// Package inspect reads sources and destinations outside of a transfer: it describes a source, and
// compares a destination with its source. Package current decides; this package fetches the evidence.
package inspect
