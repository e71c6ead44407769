// Package config has the configuration of a node: flags and a file, with defaults and checks.
//
// This package is not a supported API, and may change in any release.
package config
