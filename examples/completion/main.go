// Command completion starts a group of downloads and exits. When all have finished, godwit runs this program again as
// the completion task, which retries failed downloads once. The task logs to completion.log in the download folder.
//
//	completion URL...    starts the downloads
//	completion           resumes them after a crash
//
// Build the program first: godwit needs to run it later, and "go run" deletes the binary on exit.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"godwit"
	"godwit/examples/internal/sample"
)

func main() { sample.Main("completion", run) }

func run(ctx context.Context, urls []string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	commands := map[string][]string{"finish": {self, "-state", *sample.State}}
	m, err := sample.Open(ctx, &godwit.Options{Commands: commands})
	if err != nil {
		return err
	}
	defer m.Close()

	if group := os.Getenv("GODWIT_GROUP"); group != "" {
		return finish(ctx, m, group)
	}
	requests, err := sample.Downloads(urls)
	if err != nil || len(requests) == 0 {
		return err
	}
	_, err = m.StartGroup(ctx, godwit.Group{Run: "finish"}, requests...)
	return err
}

// finish runs as the group's completion task.
func finish(ctx context.Context, m *godwit.Manager, group string) error {
	transfers, err := sample.Mine(ctx, m)
	if err != nil {
		return err
	}
	isRetry := strings.HasSuffix(group, "-r1") // RetryGroup appends this suffix to the group ID
	retry := false
	for _, t := range transfers {
		switch {
		case t.Group != group:
		case t.Status == godwit.Failed && !isRetry:
			retry = true
			err = report(t, filepath.Base(t.Path)+": will be retried")
		default:
			err = errors.Join(report(t, sample.Result(t)), t.Acknowledge(ctx))
		}
		if err != nil {
			return err
		}
	}
	if retry {
		return m.RetryGroup(ctx, group) // runs this program again when the retries finish
	}
	return nil
}

// report appends a line to completion.log in the download's folder, because a task has no terminal.
func report(t *godwit.Transfer, line string) error {
	log, err := os.OpenFile(filepath.Join(filepath.Dir(t.Path), "completion.log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(log, line)
	return errors.Join(err, log.Close())
}
