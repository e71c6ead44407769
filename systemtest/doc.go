// Package systemtest has the tests that use package godwit as an application does, with the godwit program behind it.
// They run on Linux. All but the journeys in journey_linux_test.go need the build tag integration.
package systemtest
