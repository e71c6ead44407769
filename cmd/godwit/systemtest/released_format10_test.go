//go:build (integration || race) && linux

package systemtest

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"slices"
	"syscall"
	"time"

	"godwit/client"
	"godwit/internal/webhook"
	pb "godwit/protos/godwit/v1"
)

// This file covers what formats 8 to 10 added, and the history of a sync. A killed service has them in the data
// folder "format10".

// format10Folder has the same path wherever the state was unpacked, because a stream records where its content will be kept.
const format10Folder = "/proc/self/cwd/format10"

func (r *released) writeFormat10() {
	address, stop := r.startNode("--data-dir", format10Folder)
	defer stop(syscall.SIGKILL)
	r.writeOutbox(address)
	r.writeHistory(address)
	r.writeNotifying(r.client(address))
	r.writeBoundRun(address)
}

func (r *released) finishFormat10() {
	r.must("state", "fsck", "--data-dir", format10Folder)
	address, stop := r.startNode("--data-dir", format10Folder)
	defer stop(syscall.SIGTERM)
	r.finishOutbox(address)
	r.finishHistory(address)
	r.finishNotifying(address)
	r.finishBoundRun(address)
}

func (r *released) writeOutbox(server string) {
	r.writeFiles("files/outgoing", "first")
	r.must("sync", "create", "outbox", here+"files/outgoing", here+"files/collected", "--remove-source", "--outbox", "--server", server)
	r.must("sync", "watch", "outbox", "--server", server)
	r.remove("files/collected/first")
}

func (r *released) finishOutbox(server string) {
	r.writeFiles("files/outgoing", "second")
	var run pb.Sync
	r.decode(&run, "sync", "run", "outbox", "--server", server)
	if !run.GetOutbox() {
		r.Errorf("the outbox has lost its option: %v", &run)
	}
	r.checkFolder("files/outgoing")
	r.checkFolder("files/collected", "second")
}

// writeHistory copies a file and its marker in each of two runs.
func (r *released) writeHistory(server string) {
	r.writeFiles("files/daily", "monday", "monday.done")
	r.must("sync", "create", "daily", here+"files/daily", here+"files/days", "--keep-runs", "5", "--done-file", "{name}.done", "--server", server)
	r.must("sync", "watch", "daily", "--server", server)
	r.writeFiles("files/daily", "tuesday", "tuesday.done")
	r.must("sync", "run", "daily", "--server", server)
}

func (r *released) finishHistory(server string) {
	r.writeFiles("files/daily", "wednesday", "wednesday.done", "unfinished")
	r.must("sync", "run", "daily", "--server", server)
	c := r.client(server)
	daily, err := c.Sync(r.Context(), "daily")
	if err != nil || daily.GetKeepRuns() != 5 || len(daily.GetRuns()) != 3 {
		r.Errorf("after its third run the sync is %v, %v; want three runs of at most five", daily, err)
	}
	for i, day := range []string{"monday", "tuesday", "wednesday"} {
		var got []string
		for entry, err := range c.SyncRunEntries(r.Context(), "daily", int32(i+1), pb.SyncEntry_NEW) {
			if err != nil {
				r.Fatal(err)
			}
			got = append(got, entry.GetPath())
		}
		if want := []string{day, day + ".done"}; !slices.Equal(got, want) {
			r.Errorf("run %d reports the new files %q, want %q", i+1, got, want)
		}
	}
}

// writeNotifying leaves a paused download with limits for its host, and a stream without content. The stream and
// the completion group of a third transfer have webhooks.
func (r *released) writeNotifying(c *client.Client) {
	ctx := r.Context()
	hook := &pb.Webhook{Url: "http://" + releasedAddr + "/events", Secret: releasedSecret}
	group := &pb.CompletionGroup{Id: "failing", Policy: pb.CompletionGroup_ALL_SUCCEEDED, Webhook: hook, WebhookOnFailure: new(true)}
	if _, err := c.CreateCompletionGroup(ctx, group); err != nil {
		r.Fatal(err)
	}
	r.transfer(c.Create(ctx, &pb.Transfer{
		Id: "unwanted", CompletionGroup: "failing",
		Source: &pb.Endpoint{Url: releasedURL("unwanted")}, Destination: &pb.Endpoint{Url: here + "files/unwanted"},
	}, false))
	r.transfer(c.Create(ctx, &pb.Transfer{
		Id: "streamed", Upload: &pb.Upload{Stream: new(true)}, Webhook: hook, Destination: &pb.Endpoint{Url: here + "files/streamed"},
	}, false))
	r.transfer(c.Create(ctx, &pb.Transfer{
		Id:          "limited",
		Source:      &pb.Endpoint{Url: releasedURL("limited"), HostLimits: &pb.HostLimits{Connections: 2, RequestRate: 50}},
		Destination: &pb.Endpoint{Url: here + "files/limited"},
	}, true))
	r.wait(c, "limited", func(t *pb.Transfer) bool { return t.GetProgress().GetBytesDone() > 1<<20 })
	r.transfer(c.Pause(ctx, "limited"))
}

func (r *released) finishNotifying(server string) {
	ctx := r.Context()
	c := r.client(server)
	limits := r.transfer(c.Resume(ctx, "limited")).GetSource().GetHostLimits()
	if limits.GetConnections() != 2 || limits.GetRequestRate() != 50 {
		r.Errorf("the download has the limits %v, want 2 connections and 50 requests per second", limits)
	}
	r.put(server+"/v1/transfers/streamed/content", releasedFile("streamed"))
	for _, id := range []string{"limited", "streamed"} {
		r.wait(c, id, func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
		r.checkFile("files/" + id)
	}
	r.checkResumed("limited")
	r.checkEvent(webhook.EventTransferFinished)

	r.transfer(c.Cancel(ctx, "unwanted", ""))
	if _, err := c.EnableCompletionGroup(ctx, "failing"); err != nil {
		r.Fatal(err)
	}
	r.checkEvent(webhook.EventCompletionFailed)
}

// writeBoundRun returns when a run that is bound to a dry run has planned to replace a file.
func (r *released) writeBoundRun(server string) {
	c := r.client(server)
	r.writeFiles("files/bound", "small")
	r.must("remote", "create", "origin", releasedURL(""), "--secret-file", "origin.secret", "--server", server)
	request := &pb.CreateSyncRequest{Sync: &pb.Sync{
		Name:     "bound",
		Filter:   &pb.SyncFilter{Include: []string{"small"}},
		Template: &pb.Transfer{Source: &pb.Endpoint{Url: releasedURL(""), Remote: "origin"}, Destination: &pb.Endpoint{Url: here + "files/bound/"}},
	}}
	if _, err := c.CreateSync(r.Context(), request); err != nil {
		r.Fatal(err)
	}
	r.must("sync", "run", "bound", "--dry-run", "--server", server)
	request.Run = true
	request.Preview = &pb.SyncPreview{Name: "bound", Run: 1}
	started, err := c.CreateSync(r.Context(), request)
	if err != nil {
		r.Fatal(err)
	}
	for run, err := range c.WatchSync(r.Context(), "bound", started.GetRun()) {
		if err != nil {
			r.Fatal(err)
		}
		if run.GetProgress().GetFilesTotal() > 0 {
			return
		}
	}
	r.Fatal("the bound run has ended, although its source stalls")
}

// finishBoundRun checks that the run is still bound. Unpacking has made the copy another file than the dry run has
// seen, so only the next run may replace it.
func (r *released) finishBoundRun(server string) {
	r.checkExit(7, "sync", "watch", "bound", "--server", server)
	if got, err := os.ReadFile(r.path("files/bound/small")); string(got) != "small" {
		r.Errorf("after the bound run the copy has %d bytes, want it unchanged: %v", len(got), err)
	}
	r.must("sync", "run", "bound", "--server", server)
	r.checkFile("files/bound/small")
}

func (r *released) put(url string, content []byte) {
	request, err := http.NewRequestWithContext(r.Context(), http.MethodPut, url, bytes.NewReader(content))
	if err != nil {
		r.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		r.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusAccepted {
		r.Fatalf("PUT %s got %s, want 202", url, response.Status)
	}
}

func (r *released) checkEvent(want webhook.EventType) {
	r.Helper()
	select {
	case got := <-r.server.events:
		if got != want {
			r.Errorf("the webhook got the event %s, want %s", got, want)
		}
	case <-time.After(time.Minute):
		r.Fatalf("the webhook got no event, want %s", want)
	}
}

// event accepts deliveries that are signed with the secret.
func (f *releasedServer) event(w http.ResponseWriter, r *http.Request) {
	var event struct{ Type webhook.EventType }
	body, err := io.ReadAll(r.Body)
	if err != nil || webhook.Verify(releasedSecret, r.Header, body, time.Now()) != nil || json.Unmarshal(body, &event) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	f.events <- event.Type
}
