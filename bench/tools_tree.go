package main

import "slices"

// The tools that sync a folder.
var (
	godwitSync = tool{"godwit sync", []string{"godwit"}, func(p programs, j job) []string {
		return j.commandLine(p, "godwit", "sync", "-q", "--data-dir", j.state, j.from.url, j.to.url)
	}}
	rcloneSync = tool{"rclone sync --transfers 32 --checkers 32", []string{"rclone"}, func(p programs, j job) []string {
		return j.commandLine(p, "rclone", "sync", "--transfers", "32", "--checkers", "32", "--fast-list", j.from.rclone, j.to.rclone)
	}}
	rsync = tool{"rsync -rt", []string{"rsync"}, func(p programs, j job) []string {
		return j.commandLine(p, "rsync", "-rt", j.from.rsync, j.to.rsync)
	}}
)

// listTools list all files below a folder.
func listTools() []tool {
	toFile := func(j job, argv []string) []string {
		return shell(`out=$1; shift; exec "$@" >"$out"`, slices.Insert(argv, 0, j.dest())...)
	}
	return []tool{
		{"godwit ls -r", []string{"godwit"}, func(p programs, j job) []string {
			return toFile(j, j.commandLine(p, "godwit", "ls", "-r", j.from.url))
		}},
		{"rclone ls --checkers 32", []string{"rclone"}, func(p programs, j job) []string {
			return toFile(j, j.commandLine(p, "rclone", "ls", "--checkers", "32", j.from.rclone))
		}},
	}
}

// synced returns a tool that runs t and then flushes the file system of the destination.
func synced(t tool) tool {
	return tool{t.name + " && sync -f", t.needs, func(p programs, j job) []string {
		return shell(`out=$1; shift; "$@" && exec sync -f "$out"`, slices.Insert(t.command(p, j), 0, j.to.folder)...)
	}}
}
