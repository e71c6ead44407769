// Package admin has the commands for the operators of a service. The commands node, link and health concern its
// cluster. The commands namespace, token, binding and whoami concern its users. A file is named after its command,
// except that whoami is in token.go.
package admin
