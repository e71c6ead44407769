package client_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/embedded"
	pb "godwit/protos/godwit/v1"
)

// A program creates a download and exits. After a restart, the program lists its unfinished
// transfers and attaches to them.
func Example() {
	ctx := context.Background()
	service := startService()
	defer service.close()

	// The first run creates and starts the download, and exits. The program need not save anything:
	// the server knows the id.
	first := service.newClient()
	_, err := first.Create(ctx, &pb.Transfer{
		Id:          "film",
		Source:      &pb.Endpoint{Url: service.origin.URL + "/film"},
		Destination: &pb.Endpoint{Url: "file://" + service.folder + "/film"},
		Labels:      map[string]string{"app": "cinema"},
	}, true)
	if err != nil {
		log.Fatal(err)
	}

	// The second run may be a different process, days later. The transfer runs whether or not a
	// client lists it.
	again := service.newClient()
	current, err := again.Current(ctx)
	if err != nil {
		log.Fatal(err)
	}
	service.releaseOrigin() // the origin has kept the transfer waiting until here
	for _, op := range current {
		fmt.Println("found", op.ID(), op.Transfer().GetLabels()["app"])
		last, err := op.Wait(ctx, nil) // a func here would be told of the progress
		fmt.Println(last.GetStatus(), last.GetProgress().GetBytesDone(), "bytes", err)
		if _, err := again.Acknowledge(ctx, op.ID()); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// found film cinema
	// COMPLETED 100000 bytes <nil>
}

// A downloader is a template for transfers. Its transfer group runs them one after another. When
// all have ended, its completion group runs a background task, here a webhook, even if the program
// has exited.
func Example_downloader() {
	ctx := context.Background()
	service := startService()
	defer service.close()
	c := service.newClient()

	if _, err := c.CreateGroup(ctx, &pb.Group{Name: "album", Behavior: pb.Group_SERIALIZED}); err != nil {
		log.Fatal(err)
	}
	_, err := c.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: "album", Webhook: &pb.Webhook{Url: service.receiver.URL}})
	if err != nil {
		log.Fatal(err)
	}
	downloader := &pb.Transfer{
		Group: "album", CompletionGroup: "album", Priority: pb.PriorityClass_HIGH,
		Headers: []*pb.Header{{Name: "Accept", Value: "audio/flac"}},
	}
	for _, track := range []string{"one", "two", "missing"} {
		t := proto.CloneOf(downloader)
		t.Id = track
		t.Source = &pb.Endpoint{Url: service.origin.URL + "/" + track}
		t.Destination = &pb.Endpoint{Url: "file://" + filepath.Join(service.folder, track)}
		if _, err := c.Create(ctx, t, true); err != nil {
			log.Fatal(err)
		}
	}
	// The task runs only if the group is enabled. Enable it last, so that it cannot fire while
	// members are still being added. It does not matter if some members have already ended.
	if _, err := c.EnableCompletionGroup(ctx, "album"); err != nil {
		log.Fatal(err)
	}
	service.releaseOrigin()

	// The program could exit here. Print the event that the webhook receives.
	fmt.Println(<-service.told)
	// Output:
	// album: missing FAILED NOT_FOUND, one COMPLETED, two COMPLETED
}

// exampleService is the environment of the examples: a node, a webhook receiver, a folder for
// results, and an origin server that does not respond until releaseOrigin is called.
type exampleService struct {
	folder           string
	origin, receiver *httptest.Server
	server           *embedded.Engine
	waiting          chan struct{}
	told             chan string
}

func startService() *exampleService {
	folder, err := os.MkdirTemp("", "godwit-example")
	if err != nil {
		log.Fatal(err)
	}
	w := &exampleService{folder: folder, waiting: make(chan struct{}), told: make(chan string, 1)}
	w.origin = httptest.NewServer(http.HandlerFunc(w.serveContent))
	w.receiver = httptest.NewServer(http.HandlerFunc(w.receiveWebhook))
	w.server, err = embedded.Open(context.Background(), filepath.Join(folder, "data"), nil)
	if err != nil {
		log.Fatal(err)
	}
	return w
}

func (w *exampleService) newClient() *client.Client { return w.server.Client }

// releaseOrigin lets the origin respond.
func (w *exampleService) releaseOrigin() { close(w.waiting) }

func (w *exampleService) close() {
	if err := w.server.Close(); err != nil {
		log.Print(err)
	}
	w.origin.Close()
	w.receiver.Close()
	if err := os.RemoveAll(w.folder); err != nil {
		log.Print(err)
	}
}

func (w *exampleService) serveContent(rw http.ResponseWriter, r *http.Request) {
	<-w.waiting
	if r.URL.Path == "/missing" {
		http.NotFound(rw, r)
		return
	}
	rw.Header().Set("ETag", `"1"`)
	http.ServeContent(rw, r, "", time.Time{}, strings.NewReader(strings.Repeat("godwit", 20_000)[:100_000]))
}

// receiveWebhook reads the event that a completion group has fired. A real receiver checks its
// signature first.
func (w *exampleService) receiveWebhook(_ http.ResponseWriter, r *http.Request) {
	var event struct {
		Subject string
		Data    struct {
			Transfers []struct {
				ID, Status string
				Error      struct{ WebErrorStatus string }
			}
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&event); err != nil {
		log.Fatal(err)
	}
	var members []string
	for _, t := range event.Data.Transfers {
		members = append(members, strings.TrimSpace(t.ID+" "+t.Status+" "+t.Error.WebErrorStatus))
	}
	slices.Sort(members)
	w.told <- event.Subject + ": " + strings.Join(members, ", ")
}
