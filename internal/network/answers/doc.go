// Package answers says what the status and the headers of an HTTP answer mean: whether it
// leads elsewhere, when to ask again, and what of it anybody may see.
package answers
