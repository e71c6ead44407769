// Package errcode defines a stable code for each kind of error, and the meaning of each code for
// the transfer, the API, the command line and the user.
package errcode
