// Command renew downloads from expiring URLs. A download pauses when its URL expires and resumes with a new one.
//
//	renew URL...    starts downloads; each URL responds with a fresh link to a file
//	renew           reattaches, and renews links that expired in the meantime
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"

	"godwit"
	"godwit/examples/internal/sample"
)

func main() { sample.Main("renew", run) }

func run(ctx context.Context, issuers []string) error {
	m, err := sample.Open(ctx, nil)
	if err != nil {
		return err
	}
	defer m.Close()

	requests, err := sample.Downloads(issuers)
	if err != nil {
		return err
	}
	for _, r := range requests {
		r.Labels["issuer"] = r.URL // saved for later runs of this program
		r.PauseOn = []int{http.StatusForbidden}
		if r.URL, err = freshLink(ctx, r.URL); err != nil {
			return err
		}
		if _, err := m.Start(ctx, r); err != nil {
			return err
		}
	}

	transfers, err := sample.Mine(ctx, m)
	if err != nil {
		return err
	}
	for _, t := range transfers {
		if err := keepRenewing(ctx, t); err != nil {
			return err
		}
	}
	return sample.Finish(ctx, transfers...)
}

// keepRenewing renews the download's link each time it expires, until the download finishes or the watch fails.
func keepRenewing(ctx context.Context, t *godwit.Transfer) error {
	for t, err := range t.Watch(ctx) {
		if err != nil || t.Status != godwit.Paused || !errors.Is(t.Err, fs.ErrPermission) {
			continue
		}
		fmt.Printf("link expired after %d bytes\n", t.Done)
		link, err := freshLink(ctx, t.Labels["issuer"])
		if err != nil {
			return err
		}
		if err := t.Renew(ctx, link); err != nil {
			return err
		}
	}
	return nil
}

// freshLink fetches a new link. Replace it with your application's way of obtaining links.
func freshLink(ctx context.Context, issuer string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, issuer, nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("get a link: %s", response.Status)
	}
	link, err := io.ReadAll(io.LimitReader(response.Body, 8<<10))
	return string(link), err
}
