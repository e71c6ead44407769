package main

// sftpTools returns the tools that download one file from an SFTP server.
func sftpTools() []tool {
	return []tool{
		godwitGet,
		{"sftp", []string{"sftp"}, func(p programs, work workload) []string {
			return append(work.commandLine(p, "sftp", "-q"), work.from.rsync+fileName, work.dest())
		}},
		{"rclone copy", []string{"rclone"}, func(p programs, work workload) []string {
			return work.commandLine(p, "rclone", "copyto", work.from.rclone+fileName, work.dest())
		}},
	}
}
