package main

// sftpTools fetch one file from an SFTP server.
func sftpTools() []tool {
	return []tool{
		godwitGet,
		{"sftp", []string{"sftp"}, func(p programs, j job) []string {
			return append(j.commandLine(p, "sftp", "-q"), j.from.rsync+fileName, j.dest())
		}},
		{"rclone copy", []string{"rclone"}, func(p programs, j job) []string {
			return j.commandLine(p, "rclone", "copyto", j.from.rclone+fileName, j.dest())
		}},
	}
}
