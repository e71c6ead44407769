// Package inspect examines sources and destinations without starting a transfer. It fetches the metadata needed to
// describe a source or compare it with a destination; the comparison logic is in package current.
package inspect
