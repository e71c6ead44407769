// Package location reads the URLs that users give and those that servers redirect to, and
// keeps their paths as they were written.
package location
