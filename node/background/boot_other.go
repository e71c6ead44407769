//go:build !darwin

package background

// bootID returns an ID that changes with each boot, or "" if the system has none.
func bootID() string { return firstLine("/proc/sys/kernel/random/boot_id") }
