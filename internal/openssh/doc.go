// Package openssh reads what a user has set up for OpenSSH's client: the configuration, with the
// settings for a host and its jump hosts, and keys and certificates in files or in an agent.
//
// A command loads its user's files with [LoadConfig], and stores the output of [FormatConfig] in a
// transfer. That text has no includes, patterns or variables, so that [ParseConfig] gives every node
// the same settings.
package openssh
