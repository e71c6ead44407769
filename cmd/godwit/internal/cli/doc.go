// Package cli has what all commands share.
//
//   - app.go has the streams and the environment, and output.go the formats of results.
//   - error.go has the errors that commands make themselves, and exit.go their messages and exit codes.
//   - value_*.go parse the values of flags, and file*.go read the files that flags name.
//   - text_*.go format sizes, tables, command lines and untrusted names for terminals.
//   - help*.go print a short page for --help, and everything for --help-all.
package cli
