package main

import (
	"slices"
	"strconv"
)

// The tools that sync a folder.
var (
	godwitSync = tool{"godwit sync", []string{"godwit"}, func(p programs, work workload) []string {
		return work.commandLine(p, "godwit", "sync", "-q", "--data-dir", work.state, work.from.url, work.to.url)
	}}
	rcloneSync = rcloneSyncWith(32)
	rsync      = tool{"rsync -rt", []string{"rsync"}, func(p programs, work workload) []string {
		return work.commandLine(p, "rsync", "-rt", work.from.rsync, work.to.rsync)
	}}
	lftpUpload = tool{"lftp mirror -R", []string{"lftp"}, func(p programs, work workload) []string {
		script := "set cmd:fail-exit yes; set ftp:ssl-allow no; mirror -R " + strconv.Quote(work.from.folder) + " .; quit"
		return append(work.commandLine(p, "lftp", "--norc", "-e", script), work.to.url)
	}}
)

// rcloneSyncWith returns a tool that runs rclone sync with the given number of concurrent transfers.
func rcloneSyncWith(transfers int) tool {
	n := strconv.Itoa(transfers)
	return tool{"rclone sync --transfers " + n + " --checkers " + n, []string{"rclone"}, func(p programs, work workload) []string {
		return work.commandLine(p, "rclone", "sync", "--transfers", n, "--checkers", n, "--fast-list", work.from.rclone, work.to.rclone)
	}}
}

// listTools returns the tools that list a folder recursively.
func listTools() []tool {
	toFile := func(work workload, argv []string) []string {
		return shell(`out=$1; shift; exec "$@" >"$out"`, slices.Insert(argv, 0, work.dest())...)
	}
	return []tool{
		{"godwit ls -r", []string{"godwit"}, func(p programs, work workload) []string {
			return toFile(work, work.commandLine(p, "godwit", "ls", "-r", work.from.url))
		}},
		{"rclone ls --checkers 32", []string{"rclone"}, func(p programs, work workload) []string {
			return toFile(work, work.commandLine(p, "rclone", "ls", "--checkers", "32", work.from.rclone))
		}},
	}
}

// synced returns a tool that runs t and then flushes the file system of the destination.
func synced(t tool) tool {
	return tool{t.name + " && sync -f", t.needs, func(p programs, work workload) []string {
		return shell(`out=$1; shift; "$@" && exec sync -f "$out"`, slices.Insert(t.command(p, work), 0, work.to.folder)...)
	}}
}
