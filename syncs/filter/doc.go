// Package filter selects the files of a folder by patterns, by a list of paths, and by size and age. Syncs, listings,
// checks and removals all use it, so a pattern means the same in every command. It does no I/O.
//
// A [Filter] has the settings, and its comment describes the language of patterns. It compiles into a [Selection], which
// says whether a path is selected and whether a folder need be listed at all. A filter that is refused selects nothing.
// [Patterns.Mistakes] finds valid patterns that cannot match what they are meant to.
//
// A [DonePattern] relates files to their done files, the markers with which a writer declares them complete. [Fold]
// says which spellings of a path a file system may take for one.
//
// Read filter.go first. parse.go turns a pattern into tokens, match.go matches those against a path, and set.go tries
// only the patterns that may match. check.go refuses a filter that can select nothing. mistakes.go explains a pattern that
// is probably wrong, and list.go recognizes several patterns in one argument.
package filter
