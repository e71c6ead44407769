// Package fileroot tells whether the file roots of a service are those of its cluster, and whether they work.
//
// A mount that is lost leaves another folder at its path. Each root therefore has an identity, which is in the
// state store and in the name of a marker file. The marker can be copied and deleted, so a node also remembers
// the folder that it uses, and shows the other nodes a fresh file in it. The file backend asks the [Watcher] before
// each call. docs/adr/roots.md has the reasons.
package fileroot
