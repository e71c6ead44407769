// Package fileroot checks that a service's file roots are usable and are the same folders that the other nodes use.
//
// When a mount is lost, a different folder appears at its path. To detect this, each file root has an ID that is
// saved in the state store and in the name of a marker file. Since markers can be copied or deleted, a node also
// remembers which folder it uses and has the other nodes look for a newly created file in it. The file backend
// consults the [Watcher] before each operation. See docs/adr/roots.md for the design rationale.
package fileroot
