// Package admin has the commands for the operators of a service. The commands node, link and health concern its
// cluster, and namespace, token, binding and whoami its users. A file is named after its command.
package admin
