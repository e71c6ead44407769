// Command download starts downloads and reattaches to downloads from previous runs.
//
//	download URL...    starts downloads into the current folder, and shows their progress
//	download           reattaches, including to downloads that finished in the meantime
//
// Press Ctrl-C at any time: the downloads continue.
package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"godwit"
	"godwit/examples/internal/sample"
)

func main() { sample.Main("download", run) }

func run(ctx context.Context, urls []string) error {
	m, err := sample.Open(ctx, nil)
	if err != nil {
		return err
	}
	defer m.Close()

	requests, err := sample.Downloads(urls)
	if err != nil {
		return err
	}
	for _, r := range requests {
		if _, err := m.Start(ctx, r); err != nil {
			return err
		}
	}

	transfers, err := sample.Mine(ctx, m)
	if err != nil {
		return err
	}
	for _, t := range transfers {
		if err := attach(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// attach shows a download's progress until it finishes, and then acknowledges it. An unacknowledged download is picked
// up again the next time the program runs.
func attach(ctx context.Context, t *godwit.Transfer) error {
	name := filepath.Base(t.Path)
	for t, err := range t.Watch(ctx) {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			fmt.Printf("%s: the server has no such file\n", name)
		case t.Status.Ended():
			fmt.Println(sample.Result(t))
		case err != nil:
			return err // the watch failed, not the download
		case t.Err != nil:
			fmt.Printf("%s: waits: %v\n", name, t.Err)
		case t.Total >= 0:
			fmt.Printf("%s: %d of %d bytes\n", name, t.Done, t.Total)
		}
	}
	return t.Acknowledge(ctx)
}
