// Package content describes content by its size, its version on a server, and its checksums.
package content
