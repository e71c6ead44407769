// Package config loads and validates a node's configuration from flags and a configuration file.
package config
