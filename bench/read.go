package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"
)

// The server in the "read" scenario has high latency and a low per-connection rate limit.
const (
	readDelay = 50 * time.Millisecond
	readRate  = 8 * mib
	readSize  = 512 * mib
	// seeks is the number of random reads per measurement.
	seeks = 100
	// seekLength is the size of each read, in bytes.
	seekLength = mib
)

// seekTimes holds the time to first byte and the total time of reads.
type seekTimes struct{ first, all []time.Duration }

func (t *seekTimes) cells() []string {
	slices.Sort(t.first)
	half := func(a, b time.Duration) time.Duration { return a + (b-a)/2 }
	ms := func(d time.Duration) string { return fmt.Sprintf("%.0f", float64(d)/1e6) }
	return []string{ms(median(t.first, half)), ms(t.first[len(t.first)-1]), ms(median(t.all, half))}
}

// compareReads reports how fast a running download can be read, and how much the reads slow the
// download.
func compareReads(ctx context.Context, o options, s *stage, w io.Writer) error {
	size := max(int64(readSize*o.scale), 64*mib)
	origin, err := startCounter(ctx, size, readRate)
	if err != nil {
		return err
	}
	defer origin.stop()
	origin.delay = readDelay
	r, err := startReading(ctx, s, origin)
	if err != nil {
		return err
	}
	defer r.server.stop()

	direct := &seekTimes{}
	missing := &seekTimes{}
	stored := &seekTimes{}
	for range seeks {
		err = errors.Join(err, r.seek(ctx, r.source, direct))
	}
	alone, _, err2 := r.download(ctx, "alone", nil)
	for range seeks {
		err = errors.Join(err, r.seek(ctx, r.content("alone"), stored))
	}
	sought, twice, err3 := r.download(ctx, "sought", &seekTimes{})
	err = errors.Join(err, err2, err3, r.seekMissing(ctx, missing))
	if err != nil {
		return err
	}
	t := table{head: []string{"1 MiB at random", "first byte, ms", "worst", "all of it, ms"}}
	t.add(append([]string{"the origin itself"}, direct.cells()...)...)
	t.add(append([]string{"godwit, not downloaded yet"}, missing.cells()...)...)
	t.add(append([]string{"godwit, downloaded"}, stored.cells()...)...)
	if s.programs["rclone"] != "" {
		cached := &seekTimes{}
		if err := seekRclone(ctx, s, r, cached); err != nil {
			return err
		}
		t.add(append([]string{"rclone serve http, full cache, not downloaded yet"}, cached.cells()...)...)
	}
	fmt.Fprintf(w, "\n### Reading a download of %d MiB while it runs\n\n%s\n", size/mib, t.String())
	fmt.Fprintf(w, "The download takes %.1f s, with one such read a second %.1f s; that downloads %s MB twice.\n",
		alone.Seconds(), sought.Seconds(), megabytes(twice))
	return nil
}

// reading is a godwit server whose downloads are read while they are in progress.
type reading struct {
	*server
	origin             *counter
	godwit, api, files string
	source             string
	size               int64
}

func startReading(ctx context.Context, s *stage, origin *counter) (*reading, error) {
	var free [3]string
	for i := range free {
		var err error
		if free[i], err = freeAddr(); err != nil {
			return nil, err
		}
	}
	r := &reading{
		origin: origin,
		godwit: s.programs["godwit"],
		api:    "http://" + free[0],
		files:  s.files,
		source: "http://" + origin.addr + "/f",
		size:   origin.size,
	}
	var err error
	r.server, err = startServer(ctx, "godwit", free[0], s.path("logs"), command{argv: []string{
		r.godwit, "serve", "--data-dir", s.path("state"), "--file-root", s.files, "--egress-allow", "127.0.0.0/8",
		"--api-addr", free[0], "--remote-addr", free[1], "--gossip-addr", free[2],
	}})
	return r, err
}

func (r *reading) content(id string) string { return r.api + "/v1/transfers/" + id + "/content" }

func (r *reading) run(ctx context.Context, args ...string) error {
	_, err := measure(ctx, command{argv: append([]string{r.godwit}, append(args, "--server", r.api)...)})
	return err
}

func (r *reading) begin(ctx context.Context, id string) error {
	return r.run(ctx, "get", r.source, "file://"+r.files+"/"+id, "--id", id, "--random-access", "--detach")
}

// download times a complete download. If times is not nil, it also makes one random read per second from the download
// while it runs. twice is the number of bytes that the server sent more than once.
func (r *reading) download(ctx context.Context, id string, times *seekTimes) (took time.Duration, twice int64, err error) {
	r.origin.reset(r.size)
	began := time.Now()
	if err := r.begin(ctx, id); err != nil {
		return 0, 0, err
	}
	ended := make(chan error, 1)
	go func() { ended <- r.run(ctx, "transfer", "watch", id) }()
	seconds := time.NewTicker(time.Second)
	defer seconds.Stop()
	for {
		select {
		case err := <-ended:
			return time.Since(began), r.origin.total() - r.size, err
		case <-seconds.C:
			if times != nil {
				err = r.seek(ctx, r.content(id), times)
			}
			if err != nil {
				return 0, 0, err
			}
		}
	}
}

// seekMissing measures reads of data that has not been downloaded yet, by reading at random offsets from downloads that
// have just started.
func (r *reading) seekMissing(ctx context.Context, times *seekTimes) error {
	for i := 0; len(times.first) < seeks; i++ {
		id := fmt.Sprint("missing-", i)
		if err := r.begin(ctx, id); err != nil {
			return err
		}
		if err := r.seekThrough(ctx, r.content(id), 10, times); err != nil {
			return err
		}
		if err := r.run(ctx, "transfer", "cancel", id); err != nil {
			return err
		}
	}
	return nil
}

// seekRclone makes random reads through rclone's cache while another client reads the file sequentially.
func seekRclone(ctx context.Context, s *stage, r *reading, times *seekTimes) error {
	addr, err := freeAddr()
	if err != nil {
		return err
	}
	rclone, err := startServer(ctx, "rclone", addr, s.path("logs"), command{argv: []string{
		s.programs["rclone"], "serve", "http", "--addr", addr, "--config", s.path("rclone.conf"), "--cache-dir", s.path("rclone"),
		"--vfs-cache-mode", "full", "--http-url", "http://" + r.origin.addr + "/", ":http:",
	}})
	if err != nil {
		return err
	}
	defer rclone.stop()
	url := "http://" + addr + "/f"
	ctx, cancel := context.WithCancel(ctx)
	var others sync.WaitGroup
	defer others.Wait()
	defer cancel()
	others.Go(func() {
		if req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil); err == nil {
			if resp, err := http.DefaultClient.Do(req); err == nil {
				_, _ = io.Copy(io.Discard, resp.Body) // runs until ctx is canceled
				_ = resp.Body.Close()
			}
		}
	})
	return r.seekThrough(ctx, url, seeks, times)
}

// seekThrough makes n random reads. Reads that return faster than the server's latency must have hit cached data, and
// are not counted.
func (r *reading) seekThrough(ctx context.Context, url string, n int, times *seekTimes) error {
	for range n {
		var once seekTimes
		if err := r.seek(ctx, url, &once); err != nil {
			return err
		}
		if once.first[0] >= readDelay {
			times.first = append(times.first, once.first...)
			times.all = append(times.all, once.all...)
		}
	}
	return nil
}

// seek reads at a random offset and verifies the bytes.
func (r *reading) seek(ctx context.Context, url string, times *seekTimes) error {
	offset := rand.Int64N(r.size - seekLength)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", offset, offset+seekLength-1))
	began := time.Now()
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	got := make([]byte, seekLength)
	want := make([]byte, seekLength)
	if _, err := io.ReadFull(resp.Body, got[:1]); err != nil || resp.StatusCode != http.StatusPartialContent {
		return fmt.Errorf("read at %d: %s: %w", offset, resp.Status, err)
	}
	times.first = append(times.first, time.Since(began))
	if _, err := io.ReadFull(resp.Body, got[1:]); err != nil {
		return fmt.Errorf("read at %d: %w", offset, err)
	}
	times.all = append(times.all, time.Since(began))
	if _, err := r.origin.content().ReadAt(want, offset); err != nil || !bytes.Equal(got, want) {
		return fmt.Errorf("other bytes from %d on (%w)", offset, err)
	}
	return nil
}
