// Package place represents file locations and the settings needed to access them.
//
// A [Place] is a parsed URL. Input is parsed once with [Parse] and passed around as a Place. Its [Scheme],
// defined by the table in scheme.go, describes the supported operations; no other code compares schemes. An
// [End] adds headers, network settings and an account.
//
// File names are byte strings, and [Scheme.RefusesName] reports which are unsupported. URLs are always valid
// UTF-8, with control characters and other bytes percent-encoded, except in object keys, which are literal.
//
// The package also redacts URLs for display and derives file names from URLs.
package place
