package main

import (
	"context"
	"os"
)

// syncRows copy a folder of many small files.
func syncRows() []row {
	return []row{{
		name:   "sync",
		title:  "A prefix of versitygw synced to disk, durably",
		size:   4 * kib,
		count:  20_000,
		tools:  syncTools,
		base:   func(*stage) string { return "s3://" + bucket + "/" },
		origin: func(s *stage) *s3Target { return s.versity },
	}}
}

// syncTools returns tools that sync an S3 prefix to a folder. rclone does not flush files to disk,
// so the sync command is run after it.
func syncTools() []tool {
	return []tool{
		{"godwit sync", []string{"godwit"}, func(p programs, j job) []string {
			return []string{p["godwit"], "sync", "-q", "--data-dir", j.state, j.base + j.name, j.out}
		}},
		{"rclone sync --transfers 32 --checkers 32 --fast-list && sync -f", []string{"rclone"}, func(p programs, j job) []string {
			args := []string{j.out, p["rclone"], "sync", "--transfers", "32", "--checkers", "32", "--fast-list", ":s3:" + bucket + "/" + j.name, j.out}
			return shell(`out=$1; shift; "$@" && sync -f "$out"`, append(args, s3Flags(j)...)...)
		}},
	}
}

// upload stores the files of a row in its S3 origin, which gives them ETags.
func (r row) upload(ctx context.Context, s *stage, j job) error {
	if err := os.MkdirAll(j.state, 0o755); err != nil {
		return err
	}
	_, err := measure(ctx, command{
		argv: []string{s.programs["godwit"], "sync", "-q", "--data-dir", j.state, j.source, j.base + j.name},
		env:  environment(j),
	})
	return err
}
