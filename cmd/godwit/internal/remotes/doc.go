// Package remotes implements the remote command, which manages named server addresses and credentials
// and imports them from an rclone configuration.
package remotes
