// Package systemtest contains end-to-end tests of package godwit, using the real godwit binary. They run on Linux and, except for
// those in journey_linux_test.go, require the integration build tag.
package systemtest
