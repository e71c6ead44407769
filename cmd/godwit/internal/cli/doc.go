// Package cli provides functionality shared by all godwit commands.
//
//   - app.go holds the I/O streams and environment, and output.go implements the output formats.
//   - error.go defines command errors, and exit.go maps errors to messages and exit codes.
//   - value_*.go parse flag values, and file*.go read files specified by flags.
//   - text_*.go format sizes, tables, command lines and untrusted names for terminals.
//   - help*.go print the short help for --help and the full help for --help-all.
package cli
