// Package chars validates untrusted text and escapes it for display.
package chars
