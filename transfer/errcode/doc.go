// Package errcode defines stable error codes and maps each to a retry class, HTTP status, exit code and hint.
package errcode
