// Package place says where a file is and how it is reached.
//
// A [Place] is a parsed URL. Text becomes a Place where it arrives, with [Parse], and the Place is passed
// on. Its [Scheme], a row of the table in scheme.go, says what the place can do; no other code compares
// schemes. An [End] adds the headers, network settings and account that belong to one place.
//
// Names are bytes, and [Scheme.RefusesName] says which of them a place cannot have. A URL is always valid
// UTF-8. It percent-encodes control characters and other bytes, except in the key of an object, which is
// literal.
//
// The package also removes the secrets of URLs for display, and derives file names from URLs.
package place
