//go:build integration

package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/manifest"
	"godwit/internal/subprocess"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// enforced has a check for each row of docs/limits.md whose limit causes an error. A check gets the documented value.
var enforced = map[string]check{
	"URL length": atMost(errcode.URLTooLong, func(b *bench, n int) error {
		return b.create(&pb.Transfer{Source: &pb.Endpoint{Url: padded(unusedURL, n)}})
	}),
	"characters in a transfer ID": atMost(errcode.ID, func(b *bench, n int) error { return b.create(&pb.Transfer{Id: padded("", n)}) }),
	"total size of request headers": atMost(errcode.HeaderCount, func(b *bench, n int) error {
		t := &pb.Transfer{}
		for _, text := range texts(16, n) {
			t.Headers = append(t.Headers, &pb.Header{Name: "X", Value: text[1:]})
		}
		return b.create(t)
	}),
	"request body size for a download": atMost(errcode.Body, func(b *bench, n int) error {
		return b.create(&pb.Transfer{Method: http.MethodPost, Body: make([]byte, n)})
	}),
	"size of a response header": atMost(anyCode, func(b *bench, n int) error {
		return b.download(0, func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()
			io.WriteString(conn, padded("HTTP/1.1 200 OK\r\nContent-Length: 1\r\nX: ", n-4)+"\r\n\r\nx")
		})
	}),
	"labels per transfer": atMost(errcode.Label, func(b *bench, n int) error {
		labels := map[string]string{}
		for i := range n {
			labels[fmt.Sprint("k", i)] = "v"
		}
		return b.create(&pb.Transfer{Labels: labels})
	}),
	"bytes in a label value": atMost(errcode.Label, func(b *bench, n int) error {
		return b.create(&pb.Transfer{Labels: map[string]string{"k": padded("", n)}})
	}),
	"maximum `--connections`":                    atMost(errcode.Connections, func(b *bench, n int) error { return b.create(&pb.Transfer{Connections: int32(n)}) }),
	"minimum `--limit-rate`":                     atLeast(errcode.Rate, func(b *bench, n int) error { return b.create(&pb.Transfer{LimitRate: int64(n)}) }),
	"maximum `--retries`":                        atMost(errcode.Retries, func(b *bench, n int) error { return b.create(&pb.Transfer{Retries: new(int32(n))}) }),
	"size of a streamed upload (`godwit put -`)": testedBy("node/api.TestSpooledIsBounded"),
	"parts in an upload with signed URLs": atMost(errcode.Presigned, func(b *bench, n int) error {
		const partSize = 5 << 20
		file := fmt.Sprint(b.root, "/", n)
		b.must(os.WriteFile(file, nil, 0o600))
		b.must(os.Truncate(file, int64(n)*partSize))
		return b.create(&pb.Transfer{
			Direction: pb.Transfer_UPLOAD, Source: &pb.Endpoint{Url: "file://" + file}, Destination: &pb.Endpoint{Url: unusedURL + "f?part={part}"},
			PartSize: partSize, Upload: &pb.Upload{Protocol: "s3-presigned", Presigned: &pb.Presigned{CompleteUrl: unusedURL}},
			Resolver: &pb.Webhook{Url: unusedURL},
		})
	}),

	"connection timeout": timesOut(func(b *bench) error {
		b.network.Pause(silentHost)
		return b.run(&pb.Transfer{Source: &pb.Endpoint{Url: "http://" + silentHost + "/f"}, Retries: new(int32(0))})
	}),
	"TLS handshake timeout": timesOut(func(b *bench) error {
		listener := nodetest.Must(b.host.Listen("127.0.0.1:0"))(b)
		defer listener.Close()
		go func() {
			if conn, err := listener.Accept(); err == nil {
				io.Copy(io.Discard, conn)
			}
		}()
		return b.run(&pb.Transfer{Source: &pb.Endpoint{Url: "https://" + listener.Addr().String() + "/f"}, Retries: new(int32(0))})
	}),
	"response header timeout (`--first-byte-timeout`)": timesOut(func(b *bench) error {
		return b.download(0, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	}),
	"idle timeout for resumable downloads": timesOut(func(b *bench) error {
		return b.download(0, resumable(1<<20, func(w http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	}),
	"minimum speed of resumable downloads, averaged over one minute": func(b *bench, limit int) {
		boundary(b, errcode.Slow, limit+limit/20, limit-limit/20, func(b *bench, rate int) error {
			const seconds = 200
			return b.download(0, resumable(seconds*rate, func(w http.ResponseWriter, r *http.Request) {
				for i := 0; i < seconds && r.Context().Err() == nil; i++ {
					w.Write(make([]byte, rate))
					http.NewResponseController(w).Flush()
					time.Sleep(time.Second)
				}
			}))
		})
	},
	"timeout per page of an S3 listing (`--first-byte-timeout`)": testedBy("storage/backend/s3.TestUnansweredListingIsRepeatedSoon/at the limit"),
	"redirects per request": atMost(errcode.RedirectMany, func(b *bench, n int) error {
		return b.download(0, func(w http.ResponseWriter, r *http.Request) {
			if hop, _ := strconv.Atoi(r.URL.RawQuery); hop < n {
				http.Redirect(w, r, fmt.Sprint("/f?", hop+1), http.StatusFound)
			}
		})
	}),
	"consecutive failures without progress (`--retries`)": atMost(anyCode, func(b *bench, n int) error {
		var requests atomic.Int64
		return b.download(-1, func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) <= int64(n) {
				w.WriteHeader(http.StatusInternalServerError)
			}
		})
	}),
	"restarts because the source changed":                   testedBy("transfer.TestHistories/changed-too-often"),
	"restarts because the server lost an unfinished upload": testedBy("transfer.TestHistories/send-lost"),

	"size of an `--input-file`, Metalink or `--checksum-file`": testedBy("internal/manifest.TestReadStopsAtTheLimit"),
	"size of a list, Metalink or checksum file on a server":    notChecked,
	"wildcard matches in `cp` or `mv` without `-r`":            testedBy("cmd/godwit/systemtest.TestWildcardMatchesAreLimited_Long"),
	"files in a `cp`, `mv` or `put` with several sources":      testedBy("cmd/godwit/internal/create.TestTargetsAreLimited"),
	"paths per sync": testedBy("syncs/plan.TestPathsPerSyncAreLimited"),
	"pages per list": atMost(errcode.ListFailed, func(_ *bench, n int) error {
		return errorOf(manifest.ReadPages(unusedURL, 1<<20, func(url string) (manifest.Page, error) {
			page := manifest.Page{Text: []byte("[]"), URL: url}
			n--
			if n > 0 {
				page.NextLink = fmt.Sprint("?", n)
			}
			return page, nil
		}))
	}),
	"listed paths and checksums per command": atMost(errcode.TooLarge, func(b *bench, n int) error {
		return b.filter(&pb.SyncFilter{Files: texts(n, 8*n)})
	}),
	"total size of listed paths and checksums": atMost(errcode.TooLarge, func(b *bench, n int) error {
		return b.filter(&pb.SyncFilter{Files: texts(n/200, n)})
	}),
	"total size of patterns per command": atMost(errcode.TooLarge, func(b *bench, n int) error {
		return b.filter(&pb.SyncFilter{Exclude: texts(1000, n)})
	}),
	"size of patterns after expanding `{a,b}`": func(b *bench, limit int) {
		boundary(b, errcode.Filter, limit, limit+8, func(b *bench, n int) error {
			var patterns []string
			for _, text := range texts(1000, n/8-2*1000) { // each alternative adds a letter and a separator
				patterns = append(patterns, text+"{a,b,c,d,e,f,g,h}")
			}
			return b.filter(&pb.SyncFilter{Exclude: patterns})
		})
	},
	"pages per folder listing on a web or WebDAV server": atMost(errcode.ListFailed, func(b *bench, n int) error {
		server := nodetest.StartServer(b.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			page, _ := strconv.Atoi(r.URL.RawQuery)
			if page+1 < n {
				w.Header().Set("Link", fmt.Sprintf(`</?%d>; rel="next"`, page+1))
			}
			w.Header().Set("Content-Type", "text/html")
			fmt.Fprintf(w, `<html><title>Index of /</title><a href="f%d">f%[1]d</a></html>`, page)
		}))
		for _, err := range b.api.Entries(b.Context(), &pb.ListEntriesRequest{Place: &pb.Endpoint{Url: server.URL + "/"}}) {
			if err != nil {
				return err
			}
		}
		return nil
	}),

	"consecutive pages without a new entry in a listing of a bucket or repository": testedBy("storage/backend/walk.TestProgress"),

	"transfer groups per namespace": counted(errcode.Quota, func(b *bench, name string) error {
		return errorOf(b.api.CreateGroup(b.Context(), &pb.Group{Name: name}))
	}),
	"transfers per completion group":        testedBy("transfer/completion.TestTooManyMembers"),
	"webhook delivery attempts":             testedBy("transfer/task.TestHistories/plan"),
	"command attempts":                      testedBy("transfer/task.TestHistories/kill-exec"),
	"webhook timeout (`--webhook-timeout`)": testedBy("internal/webhook.TestDeliverEndsAfterHalfAMinute"),
	"command timeout (`timeout`)":           testedBy("internal/subprocess.TestTimeoutHasADefault"),
	"maximum command `timeout`": atMost(anyCode, func(_ *bench, n int) error {
		return errorOf(subprocess.New(map[string]subprocess.Config{"c": {Argv: []string{"/bin/sh"}, Timeout: time.Duration(n)}}))
	}),
	"warm sets per namespace": counted(errcode.Quota, func(b *bench, name string) error { return b.warm(&pb.WarmSet{Name: name}) }),
	"maximum `--max-items` for a warm set": atMost(errcode.Limit, func(b *bench, n int) error {
		return b.warm(&pb.WarmSet{Name: fmt.Sprint("w", n), MaxItems: int32(n)})
	}),
	"bytes in a warm set manifest": atMost(errcode.TooLarge, func(b *bench, n int) error {
		return b.warm(&pb.WarmSet{Name: fmt.Sprint("w", n), Manifest: []byte(unusedURL + "f" + strings.Repeat("\n", n-len(unusedURL)-1))})
	}),

	"namespaces": counted(errcode.Quota, func(b *bench, name string) error {
		return errorOf(b.api.CreateNamespace(b.Context(), &pb.Namespace{Name: name}))
	}),
	"folders, networks or commands per namespace": atMost(errcode.NamespaceInvalid, func(b *bench, n int) error {
		ns := &pb.Namespace{Name: fmt.Sprint("n", n)}
		for i := range n {
			ns.EgressAllow = append(ns.EgressAllow, fmt.Sprintf("127.0.%d.0/24", i))
		}
		return errorOf(b.api.CreateNamespace(b.Context(), ns))
	}),
	"tokens per namespace": counted(errcode.Quota, func(b *bench, name string) error {
		return errorOf(b.api.CreateToken(b.Context(), name, "viewer", 0))
	}),
	"bindings": counted(errcode.Quota, func(b *bench, name string) error {
		return errorOf(b.api.CreateBinding(b.Context(), &pb.Binding{Issuer: issuer, Subject: name, Role: "viewer"}))
	}),

	"bytes in an API request": atMost(errcode.TooLarge, func(b *bench, n int) error {
		return b.post("TransferService/ListTransfers", "{}"+strings.Repeat(" ", n-2))
	}),
	"size of an API request that lists paths or checksums": atMost(errcode.TooLarge, func(b *bench, n int) error {
		request := fmt.Sprintf(`{"command":"cp","sync":{"template":{"source":{"url":%q},"destination":{"url":"file://%s/to/"}}}}`, unusedURL, b.root)
		return b.post("SyncService/NameSync", request+strings.Repeat(" ", n-len(request)))
	}),
	"maximum page size": atMost(errcode.PageSize, func(b *bench, n int) error {
		return b.post("TransferService/ListTransfers", fmt.Sprintf(`{"pageSize":%d}`, n))
	}),
	"values in an API request, where a nested object counts as three": atMost(errcode.TooLarge, func(b *bench, n int) error {
		const others = 4*3 + 3 // the command, the sync, its template, and two endpoints with their URLs
		return b.post("SyncService/NameSync", fmt.Sprintf(`{"command":"cp","sync":{"template":{"source":{"url":%q},"destination":{"url":"file://%s/to/"}},"warnings":[%s""]}}`,
			unusedURL, b.root, strings.Repeat(`"",`, n-others-1)))
	}),
	"transfers created per request": atMost(errcode.TooLarge, func(b *bench, n int) error {
		return b.post("TransferService/CreateTransfers", `{"transfers":[`+strings.Repeat("{},", n-1)+`{}]}`)
	}),
	"open watches per namespace, per node": checkWatches,
	"open watches per node":                testedBy("node/api/apigate.TestWatchersLeaveRoomForOtherNamespaces"),
	"maximum `--slots`":                    atMost(anyCode, func(b *bench, n int) error { return errorOf(config.Config{DataDir: b.root, Slots: n}.Validate()) }),
	"minimum `--memory-budget`": atLeast(anyCode, func(b *bench, n int) error {
		return errorOf(config.Config{DataDir: b.root, MemoryBudget: config.ByteSize(n)}.Validate())
	}),
	"clock skew between a node and its S3 state store": testedBy("storage/state/probe.TestProbeJudgesClock"),
}

// TestLimitsAreEnforced checks that each documented limit is accepted, and that more is refused.
func TestLimitsAreEnforced(t *testing.T) {
	rows := documentedLimits(t)
	for what, row := range rows {
		check, known := enforced[what]
		switch {
		case known:
			t.Run(what, func(t *testing.T) {
				nodetest.InVirtualTime(t, func(t *testing.T) { check(newBench(t), int(row.value)) })
			})
		case row.causesError:
			t.Errorf("%q has no check in the table of this test", what)
		}
	}
	for what := range enforced {
		if _, documented := rows[what]; !documented {
			t.Errorf("%q is not in docs/limits.md", what)
		}
	}
}

// checkWatches opens watches until one is refused. Other calls must still work, and a client must wait for a free place.
func checkWatches(b *bench, limit int) {
	b.must(b.create(&pb.Transfer{Id: "idle"}))
	var last *http.Response
	for range limit {
		if last = nodetest.GetAs(b.T, b.node, nodetest.RootToken, "/v1/transfers/idle?watch"); last.StatusCode != http.StatusOK {
			b.Fatalf("watch was refused: %s", last.Status)
		}
	}
	for path, want := range map[string]int{"/v1/summary?watch": http.StatusTooManyRequests, "/v1/summary": http.StatusOK} {
		if got := nodetest.GetAs(b.T, b.node, nodetest.RootToken, path).StatusCode; got != want {
			b.Errorf("GET %s = %d, want %d", path, got, want)
		}
	}
	const wait = 300 * time.Millisecond
	began := time.Now()
	time.AfterFunc(wait, func() { last.Body.Close() })
	for _, err := range b.api.Watch(b.Context(), "idle") {
		if err != nil || time.Since(began) < wait {
			b.Errorf("Watch returned %v after %v, want a state after another watch ended", err, time.Since(began))
		}
		break
	}
}
