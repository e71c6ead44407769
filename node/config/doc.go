// Package config has the configuration of a node: flags and a file, with defaults and checks.
package config
