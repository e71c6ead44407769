// Command notify starts downloads and exits. A desktop notification is shown when all of them have finished.
//
//	notify URL...    starts the downloads
//	notify           resumes them after a crash, and prints their results
package main

import (
	"context"

	"godwit"
	"godwit/examples/internal/sample"
)

func main() { sample.Main("notify", run) }

func run(ctx context.Context, urls []string) error {
	m, err := sample.Open(ctx, nil)
	if err != nil {
		return err
	}
	defer m.Close()

	if len(urls) == 0 {
		transfers, err := sample.Mine(ctx, m)
		if err != nil {
			return err
		}
		return sample.Finish(ctx, transfers...)
	}
	requests, err := sample.Downloads(urls)
	if err != nil {
		return err
	}
	group := godwit.Group{Success: "All {total} files have arrived", Failure: "{failed} of {total} files are missing"}
	_, err = m.StartGroup(ctx, group, requests...)
	return err
}
