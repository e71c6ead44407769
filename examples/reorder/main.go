// Command reorder downloads a playlist one file at a time, and changes the order when the listener skips ahead.
//
//	reorder URL...        starts the playlist
//	reorder -play NAME    continues from the file with this name; the files before it come last
//	reorder               attaches
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"

	"godwit"
	"godwit/examples/internal/sample"
)

var play = flag.String("play", "", "continue from the file with this `name`")

func main() { sample.Main("reorder", run) }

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
		r.Queue = "playlist"
		if _, err := m.Start(ctx, r); err != nil {
			return err
		}
	}

	playlist, err := sample.Mine(ctx, m)
	if err != nil {
		return err
	}
	if *play != "" {
		i := slices.IndexFunc(playlist, func(t *godwit.Transfer) bool { return filepath.Base(t.Path) == *play })
		if i < 0 {
			return fmt.Errorf("%s is not in the playlist", *play)
		}
		err := playlist[i].MakeCurrent(ctx)
		if err != nil && !errors.Is(err, godwit.ErrUnknown) { // finished files are not in the queue
			return err
		}
		playlist = slices.Concat(playlist[i:], playlist[:i])
	}
	return sample.Finish(ctx, playlist...)
}
