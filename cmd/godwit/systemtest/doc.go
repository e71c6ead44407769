// Package systemtest contains end-to-end tests of the godwit command. Most require the integration build tag. script_test.go runs
// the scripts in testdata/script.
package systemtest
