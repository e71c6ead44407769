// Package remotes has the command remote, which stores the addresses and credentials of servers under names,
// and imports them from the configuration of rclone.
package remotes
