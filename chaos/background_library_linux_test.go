//go:build integration

package chaos

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/client"
	"godwit/embedded"
	pb "godwit/protos/godwit/v1"
)

func TestExampleExitsAndAttaches(t *testing.T) {
	l := newLaptop(t)
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-w", "-o", l.path("bin/example"), "godwit/embedded/example").CombinedOutput(); err != nil {
		t.Fatalf("build the example: %v\n%s", err, out)
	}
	l.data = l.path("state")
	l.says(l.run("example . $URL/a"), "started")
	l.awaitHeld("a")
	l.crash()
	again := l.start("exec example .")
	l.until("the example has found its transfer", func() bool { return strings.Contains(again.Stdout(), "found") })
	l.awaitHeld("a")
	l.crash() // the program that waits starts another background worker
	l.release()
	l.says(wait(t, again).stdout, "COMPLETED 65536 bytes")
	l.awaitQuiet()
	l.has("a")
}

func TestGroupOfAClosedEngineFires(t *testing.T) {
	l := newLaptop(t)
	var deliveries atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { deliveries.Add(1) }))
	defer receiver.Close()
	ctx := t.Context()
	engine, err := embedded.Open(ctx, l.data, &embedded.Options{Background: binary(t)})
	l.check(err)
	defer engine.Close()
	_, err = engine.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: "g", Webhook: &pb.Webhook{Url: receiver.URL}})
	l.check(err)
	for _, name := range []string{"a", "b"} {
		member := download(name, l.URL+"/"+name, l.path(name))
		member.CompletionGroup = "g"
		_, err = engine.Create(ctx, member, false)
		l.check(err)
	}
	_, err = engine.EnableCompletionGroup(ctx, "g")
	l.check(err)
	_, err = engine.CreateSync(ctx, &pb.CreateSyncRequest{Sync: &pb.Sync{Name: "nightly", Cron: "0 2 * * *"}})
	if client.CodeOf(err) != client.CodeInvalid {
		t.Errorf("a sync with a schedule got %v, want a refusal", err)
	}
	operation, err := engine.Attach(ctx, "a")
	l.check(err)
	_, err = operation.Wait(ctx, func(*pb.Transfer) { engine.Close() })
	if client.CodeOf(err) != client.CodeUnreachable || !errors.Is(err, http.ErrServerClosed) {
		t.Errorf("a wait has ended with %v when the engine was closed, want that it is unreachable", err)
	}

	l.crash()
	l.release()
	l.run("godwit background")
	l.has("a", "b")
	if n := deliveries.Load(); n != 1 {
		t.Errorf("the task of the group was delivered %d times, want once", n)
	}
}
