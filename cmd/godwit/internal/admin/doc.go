// Package admin implements the administrative commands: node, link and health for cluster management, and
// namespace, token, binding and whoami for access control. Files are named after their commands,
// except for whoami, which is in token.go.
package admin
