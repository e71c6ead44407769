// Package answers interprets the status and the headers of an HTTP response: whether it redirects,
// when to retry, and which parts are safe to display.
package answers
