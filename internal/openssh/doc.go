// Package openssh reads a user's OpenSSH client setup: host and jump host configuration, and keys
// and certificates from files or an agent.
//
// The CLI loads the user's files with [LoadConfig] and stores the output of [FormatConfig] in the
// transfer. That output contains no includes, patterns or variables, so [ParseConfig] yields the
// same settings on every node.
package openssh
