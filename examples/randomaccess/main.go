// Command randomaccess reads from the middle of a file while it downloads, as a media player does after a seek.
//
//	randomaccess -offset N URL    starts the download, and prints 16 bytes at that offset as soon as they arrive
//	randomaccess -offset N        reads from the downloads of earlier runs
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"

	"godwit"
	"godwit/examples/internal/sample"
)

var offset = flag.Int64("offset", 0, "read from this `byte`")

func main() { sample.Main("randomaccess", run) }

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
		r.RandomAccess = true
		if _, err := m.Start(ctx, r); err != nil {
			return err
		}
	}

	transfers, err := sample.Mine(ctx, m)
	if err != nil {
		return err
	}
	for _, t := range transfers {
		if err := read(ctx, m, t); err != nil {
			fmt.Println(err) // the download may have failed, and must still be acknowledged
		}
	}
	return sample.Finish(ctx, transfers...)
}

func read(ctx context.Context, m *godwit.Manager, t *godwit.Transfer) error {
	content, err := t.Open(ctx)
	if err != nil {
		return err
	}
	defer content.Close()
	piece := make([]byte, 16)
	n, err := content.ReadAt(piece, *offset) // godwit fetches these bytes first
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if t, err = m.Get(ctx, t.ID); err != nil {
		return err
	}
	fmt.Printf("read %q at %d when %d of %d bytes had arrived\n", piece[:n], *offset, t.Done, content.Size())
	return nil
}
