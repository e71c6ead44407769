package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

const (
	// concurrentCalls is the maximum number of API calls in flight.
	concurrentCalls = 16
	// summaryInterval is the interval at which callAPI polls for completion.
	summaryInterval = 25 * time.Millisecond
)

// callAPI submits a list of downloads to an idle service and waits for them to complete. Each API call creates perCall
// transfers.
func callAPI(ctx context.Context, server string, perCall int, list io.Reader) error {
	transfers, err := readDownloads(list)
	if err != nil {
		return err
	}
	c, err := client.New(client.Config{Servers: []string{server}})
	if err != nil {
		return err
	}
	var calls errgroup.Group
	calls.SetLimit(concurrentCalls)
	for chunk := range slices.Chunk(transfers, perCall) {
		calls.Go(func() error { return createTransfers(ctx, c, chunk) })
	}
	if err := calls.Wait(); err != nil {
		return err
	}
	return awaitCompleted(ctx, c, len(transfers))
}

// readDownloads parses the godwit input list written by makeLists.
func readDownloads(list io.Reader) ([]*pb.Transfer, error) {
	text, err := io.ReadAll(list)
	if err != nil {
		return nil, fmt.Errorf("read the list: %w", err)
	}
	var transfers []*pb.Transfer
	for line := range strings.Lines(string(text)) {
		url, path, _ := strings.Cut(strings.TrimSpace(line), "\t")
		transfers = append(transfers, &pb.Transfer{
			Source:      &pb.Endpoint{Url: url},
			Destination: &pb.Endpoint{Url: "file://" + path},
		})
	}
	return transfers, nil
}

// createTransfers makes one call: CreateTransfer for a single transfer, or else CreateTransfers.
func createTransfers(ctx context.Context, c *client.Client, transfers []*pb.Transfer) error {
	if len(transfers) == 1 {
		_, err := c.Create(ctx, transfers[0], true)
		return err
	}
	return createMany(ctx, c, &pb.CreateTransfersRequest{Transfers: transfers})
}

// createMany calls CreateTransfers and returns an error if any transfer is rejected.
func createMany(ctx context.Context, c *client.Client, req *pb.CreateTransfersRequest) error {
	results, err := c.CreateMany(ctx, req)
	for _, result := range results {
		if refusal := result.GetError(); refusal != nil {
			return fmt.Errorf("create a transfer: %s", refusal.GetMessage())
		}
	}
	return err
}

// awaitCompleted waits until the service has the given number of completed transfers.
func awaitCompleted(ctx context.Context, c *client.Client, want int) error {
	for {
		summary, err := c.Summary(ctx)
		if err != nil {
			return err
		}
		if summary.GetNeedsAttention() > 0 {
			return fmt.Errorf("transfers have failed: %v", summary.GetAttentionCodes())
		}
		completed := summary.GetTransfers()[pb.Transfer_COMPLETED.String()]
		if int(completed) == want {
			return nil
		}
		time.Sleep(summaryInterval)
	}
}
