// Package systemtest has the tests that run whole command lines, as a process or within the test. Most of them
// need the build tag integration. script_test.go runs the testscripts in testdata/script.
package systemtest
