// Package systemtest contains end-to-end tests of a node's API, including the features listed in docs/gen/testdata/parity.md. They
// require the integration build tag or the race detector.
package systemtest
