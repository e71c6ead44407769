// Package chars checks the characters of untrusted text, and makes such text safe to display.
package chars
