// Package egress says which addresses may be connected to.
//
// A service fetches what others name. Its [Policy] denies what is not public, unless the
// operator has named it, and is asked twice: about the URL, which may say early that it
// is of no use, and about every address that a connection is opened to.
package egress
