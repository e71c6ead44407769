// Package chars checks the characters of untrusted text, and makes such text safe to display.
//
// This package is not a supported API, and may change in any release.
package chars
