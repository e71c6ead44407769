package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	pb "godwit/protos/godwit/v1"
)

const (
	// listedDownloads is how many times the allowlisted URL is downloaded. It is high enough that some downloads almost
	// always land on nodes that cannot reach the server.
	listedDownloads = 6
	listedContent   = "for listed addresses only"
)

// admitOneNode starts a server that only one node can reach, and downloads from it with retries disabled. If this makes
// other transfers restart, check S4 reports it.
func admitOneNode(ctx context.Context, m *mix, admitted *nodes.Node, roll int) (undo, error) {
	listener, err := m.opts.Driver.Listen(0)
	if err != nil {
		return nil, err
	}
	server := &http.Server{
		Handler:           http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, listedContent) }),
		ReadHeaderTimeout: time.Minute,
	}
	go func() { _ = server.Serve(listener) }() // returns after Close
	var repairs []nodes.Repair
	end := func(ctx context.Context) error {
		err := server.Close()
		for _, repair := range repairs {
			err = errors.Join(err, repair(ctx))
		}
		return err
	}
	for _, n := range m.c.Live() {
		if n == admitted {
			continue
		}
		repair, err := m.machines.Unroute(ctx, n, []string{listener.Addr().String()}, roll%2 == 0)
		if err != nil {
			return end, err
		}
		repairs = append(repairs, repair)
	}
	results := make(chan error)
	for i := range listedDownloads {
		id := fmt.Sprintf("listed-%d-%d", roll, i)
		go func() { results <- m.fetchListed(ctx, admitted, id, "http://"+listener.Addr().String()+"/f") }()
	}
	for range listedDownloads {
		if err := <-results; err != nil {
			m.rec.Add(history.Event{Day: &history.Day{Kind: faultOrdinary + ".url", Harm: []string{err.Error()}}})
		}
	}
	return end, nil
}

// fetchListed runs a download to completion and then deletes the transfer and its file.
func (m *mix) fetchListed(ctx context.Context, n *nodes.Node, id, url string) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	file := filepath.Join(nodes.Files(m.opts.Folder), id)
	t, err := n.Create(ctx, &pb.Transfer{
		Id:          id,
		Source:      &pb.Endpoint{Url: url},
		Destination: &pb.Endpoint{Url: "file://" + file},
		Network:     &pb.Network{NoProxy: "*"},
		Retries:     new(int32(0)),
	}, true)
	for err == nil && t.GetStatus() != pb.Transfer_COMPLETED && t.GetStatus() != pb.Transfer_FAILED {
		if err = nodes.Idle(ctx, watchEvery); err == nil {
			t, err = n.Get(ctx, id)
		}
	}
	if content, _ := os.ReadFile(file); err != nil || string(content) != listedContent {
		return fmt.Errorf("a download that only %s can do has not completed: %w", n.Name, errors.Join(err, errors.New(t.String())))
	}
	return errors.Join(n.Delete(ctx, id), os.Remove(file))
}
