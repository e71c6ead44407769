package main

import (
	"context"
	"fmt"
	"path/filepath"
)

// pipeRows returns the benchmarks that stream a file through a pipe, with a state folder much smaller than the file.
func pipeRows() []row {
	const read, write = `file=$1; shift; "$@" | cmp - "$file"`, `file=$1; shift; cat "$file" | "$@"`
	return []row{
		{
			name:  "pipe-get",
			title: "One file into a pipe, with 256 MiB free",
			files: oneFile(2 * gib),
			from:  withSmallState(web),
			to:    compared,
			tools: []tool{
				piped("godwit get -O -", "godwit", read, func(work workload) []string {
					return []string{"get", "-q", "--data-dir", work.state, work.url(), "-O", "-"}
				}),
				piped("rclone cat", "rclone", read, func(work workload) []string { return []string{"cat", work.from.rclone + fileName} }),
			},
		},
		{
			name:  "pipe-put",
			title: "One file from a pipe to an S3 server that discards, with 256 MiB free",
			files: oneFile(2 * gib),
			from:  withSmallState(local),
			to:    s3Discard,
			tools: []tool{
				piped("godwit put -", "godwit", write, func(work workload) []string {
					return []string{"put", "-q", "--no-progress", "--data-dir", work.state, "-", work.to.url + fileName}
				}),
				piped("rclone rcat", "rclone", write, func(work workload) []string { return []string{"rcat", work.to.rclone + fileName} }),
			},
		},
	}
}

// piped returns a tool that runs script with the path of the source file, followed by the program's command line.
func piped(name, program, script string, args func(workload) []string) tool {
	return tool{name, []string{program}, func(p programs, work workload) []string {
		file := filepath.Join(work.from.folder, fileName)
		return shell(script, append([]string{file}, work.commandLine(p, program, args(work)...)...)...)
	}}
}

// compared returns a destination whose contents the benchmark does not verify, because the tool's command already
// compares its output with the source.
func compared(context.Context, *stage, string) (*site, error) {
	return &site{verify: func(context.Context, tree) error { return nil }}, nil
}

// withSmallState wraps open to also mount a 256 MiB tmpfs on the state folder, which requires root.
func withSmallState(open opener) opener {
	return func(ctx context.Context, s *stage, folder string) (*site, error) {
		state := filepath.Join(s.files, "state")
		if _, err := measure(ctx, command{argv: shell(`mkdir -p "$1" && mount -t tmpfs -o size=256m bench "$1"`, state)}); err != nil {
			return nil, fmt.Errorf("%w: %w", errSkipped, err)
		}
		s.closers = append(s.closers, func() {
			if _, err := measure(context.WithoutCancel(ctx), command{argv: []string{"umount", state}}); err != nil {
				s.note("left behind: %v", err)
			}
		})
		return open(ctx, s, folder)
	}
}
