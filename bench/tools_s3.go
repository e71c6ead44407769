package main

// s5cmdCopy copies a folder to or from S3. For a first copy, cp needs much less CPU time than s5cmd's sync.
var s5cmdCopy = tool{"s5cmd cp", []string{"s5cmd"}, func(p programs, work workload) []string {
	return []string{p["s5cmd"], "--log", "error", "cp", work.from.url + "*", work.to.url}
}}

// s3Tools returns the tools that download one file into an S3 bucket.
func s3Tools() []tool {
	return []tool{
		godwitGet,
		{"rclone copyto, 16 MiB chunks", []string{"rclone"}, func(p programs, work workload) []string {
			return work.commandLine(p, "rclone", "copyto", work.from.rclone+fileName, work.to.rclone+fileName)
		}},
		{"rclone copyurl", []string{"rclone"}, func(p programs, work workload) []string {
			return work.commandLine(p, "rclone", "copyurl", work.url(), work.to.rclone+fileName)
		}},
		{"curl piped into rclone rcat", []string{"curl", "rclone"}, func(p programs, work workload) []string {
			script := `curl=$1 url=$2; shift 2; "$curl" -q -sSf "$url" | "$@"`
			return shell(script, append([]string{p["curl"], work.url()}, work.commandLine(p, "rclone", "rcat", work.to.rclone+fileName)...)...)
		}},
	}
}

// discardTools returns s3Tools and a minimal baseline: a bare pipe into one unsigned PUT. Only a
// server that checks nothing accepts that request.
func discardTools() []tool {
	return append(s3Tools(), tool{"curl piped into curl -T", []string{"curl"}, func(p programs, work workload) []string {
		script := `"$1" -q -sSf "$2" | "$1" -q -sSf -X PUT -H Expect: -T - "$3"`
		return shell(script, p["curl"], work.url(), work.to.plainURL+fileName)
	}})
}
