package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect/v2/connecthttp"
	"golang.org/x/sync/errgroup"

	"godwit/internal/invariants/invariantstest"
	"godwit/node"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// BenchmarkSmallDownload measures a download of 16 KiB from its create call to its reported end. Like get -i, it
// creates and watches transfers in chunks. Use -benchtime 10000x, since shorter runs are dominated by starting
// the shards. The system calls are the reads and writes that Linux counts, including two of the origin.
func BenchmarkSmallDownload(b *testing.B) {
	const chunkSize, openChunks = 256, 4
	invariantstest.TurnOff(b)
	origin := startFixedOrigin(b, 16<<10)
	messages := &messageCounter{Handler: slog.DiscardHandler}
	attachment, err := node.Attach(b.Context(), node.EmbedConfig{DataDir: b.TempDir(), Logger: slog.New(messages)})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := attachment.Close(context.WithoutCancel(b.Context())); err != nil {
			b.Error(err)
		}
	})
	uncompressed := connecthttp.WithCompressors() // as in the command
	client := godwitv1connect.NewTransferServiceClient(rpctest.Client(attachment.HTTPClient(), node.AttachedURL, uncompressed))
	folder := b.TempDir()
	downloads := make([]*pb.Transfer, b.N)
	for i := range downloads {
		downloads[i] = &pb.Transfer{
			Id:          fmt.Sprintf("t%015d", i),
			Source:      &pb.Endpoint{Url: fmt.Sprintf("%s/%d.bin", origin, i)},
			Destination: &pb.Endpoint{Url: fmt.Sprintf("file://%s/%d.bin", folder, i)},
		}
	}
	counts := func() map[string]int64 {
		return map[string]int64{"messages/op": messages.count.Load(), "goroutines/op": goroutinesCreated(), "syscalls/op": readsAndWrites(b)}
	}

	before := counts()
	b.ReportAllocs()
	b.ResetTimer()
	var watches errgroup.Group
	watches.SetLimit(openChunks)
	for chunk := range slices.Chunk(downloads, chunkSize) {
		req := &pb.CreateTransfersRequest{Transfers: chunk, NewDestinations: true, Brief: true}
		if _, err := client.CreateTransfers(b.Context(), req); err != nil {
			b.Fatal(err)
		}
		watches.Go(func() error { return watchUntilCompleted(b.Context(), client, chunk) })
	}
	if err := watches.Wait(); err != nil {
		b.Fatal(err)
	}
	b.StopTimer()
	for unit, count := range counts() {
		b.ReportMetric(float64(count-before[unit])/float64(b.N), unit)
	}
	b.ReportMetric(recordWrites(b, client, downloads[b.N/2].GetId()), "writes/op")
}

func watchUntilCompleted(ctx context.Context, client godwitv1connect.TransferServiceClient, chunk []*pb.Transfer) error {
	req := &pb.WatchTransfersRequest{Ids: make([]string, len(chunk)), SkipQueued: true, Brief: true}
	for i, t := range chunk {
		req.Ids[i] = t.GetId()
	}
	stream, err := client.WatchTransfers(ctx, req)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }()
	completed := 0
	for response, err := range rpctest.Messages(stream) {
		if err != nil {
			return err
		}
		if response.GetTransfer().GetStatus() == pb.Transfer_COMPLETED {
			completed++
		}
	}
	if completed < len(chunk) {
		return fmt.Errorf("%d of %d transfers completed", completed, len(chunk))
	}
	return nil
}

// recordWrites returns how often a transfer's record was written, which is the last part of its ETag.
func recordWrites(b *testing.B, client godwitv1connect.TransferServiceClient, id string) float64 {
	b.Helper()
	res, err := client.GetTransfer(b.Context(), &pb.GetTransferRequest{Id: id})
	if err != nil {
		b.Fatal(err)
	}
	_, sequence, _ := strings.Cut(res.GetEtag(), "-")
	writes, err := strconv.ParseFloat(sequence, 64)
	if err != nil {
		b.Fatal(err)
	}
	return writes
}

// messageCounter counts actor messages. For each message, an actor checks whether a level below debug is enabled.
type messageCounter struct {
	slog.Handler
	count atomic.Int64
}

func (c *messageCounter) Enabled(_ context.Context, level slog.Level) bool {
	if level < slog.LevelDebug {
		c.count.Add(1)
	}
	return false
}

func (c *messageCounter) WithAttrs([]slog.Attr) slog.Handler { return c }

func goroutinesCreated() int64 {
	sample := []metrics.Sample{{Name: "/sched/goroutines-created:goroutines"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// readsAndWrites returns the number of read and write system calls that this process has made.
func readsAndWrites(b *testing.B) int64 {
	b.Helper()
	stats, err := os.ReadFile("/proc/self/io")
	if err != nil {
		b.Skip(err)
	}
	var bytesRead, bytesWritten, reads, writes int64
	if _, err := fmt.Sscanf(string(stats), "rchar: %d\nwchar: %d\nsyscr: %d\nsyscw: %d", &bytesRead, &bytesWritten, &reads, &writes); err != nil {
		b.Fatal(err)
	}
	return reads + writes
}

// startFixedOrigin starts an HTTP server that sends the same file for every request, and returns its URL. Unlike
// net/http, it does not allocate for each request.
func startFixedOrigin(b *testing.B, size int) string {
	b.Helper()
	response := fmt.Appendf(nil, "HTTP/1.1 206 Partial Content\r\nContent-Type: application/octet-stream\r\n"+
		"Server: fixed\r\nDate: Mon, 10 Sep 2001 01:46:40 GMT\r\n"+
		"Last-Modified: Sun, 09 Sep 2001 01:46:40 GMT\r\nETag: \"1\"\r\nContent-Length: %d\r\nContent-Range: bytes 0-%d/%[1]d\r\n\r\n", size, size-1)
	response = append(response, make([]byte, size)...)
	listener, err := new(net.ListenConfig).Listen(b.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go respondToEach(conn, response)
		}
	}()
	return "http://" + listener.Addr().String()
}

func respondToEach(conn net.Conn, response []byte) {
	defer func() { _ = conn.Close() }()
	request := make([]byte, 0, 4<<10)
	for {
		n, err := conn.Read(request[len(request):cap(request)])
		if err != nil || n == 0 {
			return
		}
		request = request[:len(request)+n]
		if bytes.HasSuffix(request, []byte("\r\n\r\n")) {
			request = request[:0]
			_, _ = conn.Write(response) // the next read fails too
		}
	}
}
