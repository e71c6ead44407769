package main

// s3Tools fetch one file into an S3 bucket.
func s3Tools() []tool {
	return []tool{
		godwitGet,
		{"rclone copyto, 16 MiB chunks", []string{"rclone"}, func(p programs, j job) []string {
			return j.commandLine(p, "rclone", "copyto", j.from.rclone+fileName, j.to.rclone+fileName)
		}},
		{"rclone copyurl", []string{"rclone"}, func(p programs, j job) []string {
			return j.commandLine(p, "rclone", "copyurl", j.url(), j.to.rclone+fileName)
		}},
		{"curl piped into rclone rcat", []string{"curl", "rclone"}, func(p programs, j job) []string {
			script := `curl=$1 url=$2; shift 2; "$curl" -q -sSf "$url" | "$@"`
			return shell(script, append([]string{p["curl"], j.url()}, j.commandLine(p, "rclone", "rcat", j.to.rclone+fileName)...)...)
		}},
	}
}

// discardTools returns s3Tools and a minimal baseline: a bare pipe into one unsigned PUT. Only a
// server that checks nothing accepts that request.
func discardTools() []tool {
	return append(s3Tools(), tool{"curl piped into curl -T", []string{"curl"}, func(p programs, j job) []string {
		script := `"$1" -q -sSf "$2" | "$1" -q -sSf -X PUT -H Expect: -T - "$3"`
		return shell(script, p["curl"], j.url(), j.to.plainURL+fileName)
	}})
}
