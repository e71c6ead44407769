// Package content defines types for file sizes, versions and checksums.
package content
