// Package recordv1 has the records of the state store.
//
// This package is not a supported API, and may change in any release.
package recordv1
