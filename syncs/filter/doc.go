// Package filter selects files by pattern, path list, size and age. It is shared by sync, ls, check and rm, so
// patterns behave the same in every command. It does no I/O.
//
// A [Filter] holds the settings and documents the pattern syntax. It compiles to a [Selection], which reports
// whether a path is selected and whether a folder needs to be listed. An invalid filter selects nothing.
// [Patterns.Mistakes] detects patterns that are valid but probably wrong.
//
// A [DonePattern] maps files to the marker files that declare them complete. [Fold] normalizes paths that a
// file system may treat as equal.
//
// Start with filter.go. parse.go tokenizes patterns, match.go matches them against a path, and set.go narrows
// down the patterns to try. check.go rejects filters that match nothing, mistakes.go explains likely mistakes,
// and list.go detects several patterns passed as one argument.
package filter
