//go:build integration || race

package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// badNode is a real node that tests call as a script would.
type badNode struct {
	*node.Node
	t       *testing.T
	origin  *webtest.Origin
	root    string
	dataDir string
}

func startBad(t *testing.T, change func(*config.Config)) *badNode {
	t.Helper()
	b := &badNode{t: t, root: t.TempDir(), origin: nodetest.StartOrigin(t, webtest.Options{Seed: 1, Size: 1 << 20})}
	cfg := config.Config{FileRoots: []string{b.root}, EgressAllow: []string{"127.0.0.0/8"}}
	if change != nil {
		change(&cfg)
	}
	if cfg.DataDir == "" {
		cfg.DataDir = speedtest.MemoryDir(t)
	}
	b.dataDir = cfg.DataDir
	b.Node = startNode(t, cfg)
	return b
}

// answer is a response of the node.
type answer struct {
	status int
	body   string
}

// field returns a field of the response. The path "a.b" selects a nested field.
func (a answer) field(path string) any {
	var v any
	_ = json.Unmarshal([]byte(a.body), &v)
	for name := range strings.SplitSeq(path, ".") {
		m, _ := v.(map[string]any)
		v = m[name]
	}
	return v
}

// code returns the stable code of a failure, or "" for a success.
func (a answer) code() errcode.Code {
	var f struct{ Details []struct{ Debug pb.Error } }
	if a.status == http.StatusOK || json.Unmarshal([]byte(a.body), &f) != nil || len(f.Details) != 1 {
		return ""
	}
	return errcode.Code(f.Details[0].Debug.Code)
}

// send calls "Service/Method"; pairs are headers.
func (b *badNode) send(verb, path, body string, pairs ...string) answer {
	req, err := http.NewRequestWithContext(b.t.Context(), verb, "http://"+b.Addr()+path, strings.NewReader(body))
	if err != nil {
		return answer{body: err.Error()}
	}
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(pairs); i += 2 {
		req.Header.Set(pairs[i], pairs[i+1])
	}
	// Do not follow redirects: the target would be a different request.
	resp, err := nodetest.HTTPClient(b.Node).Transport.RoundTrip(req)
	if err != nil {
		return answer{body: err.Error()}
	}
	defer func() { _ = resp.Body.Close() }()
	content, err := io.ReadAll(resp.Body)
	return answer{resp.StatusCode, string(content) + strings.TrimPrefix(fmt.Sprint(err), "<nil>")}
}

func (b *badNode) ask(method, body string) answer {
	return b.send(http.MethodPost, "/godwit.v1."+method, body)
}

// want makes a call and expects a failure with the given code, or success if code is "".
func (b *badNode) want(code errcode.Code, method, body string) answer {
	b.t.Helper()
	status := http.StatusOK
	if code != "" {
		status = code.Info().HTTP
	}
	got := b.ask(method, body)
	if got.status != status || got.code() != code {
		b.t.Errorf("%s %.200s: %d %.400s, want %d %s", method, body, got.status, got.body, status, code)
	}
	return got
}

// until repeats a call until fine accepts the response.
func (b *badNode) until(method, body string, fine func(answer) bool) answer {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), 30*time.Second)
	defer cancel()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		got := b.ask(method, body)
		if fine(got) {
			return got
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			b.t.Fatalf("%s %s: still %d %s", method, body, got.status, got.body)
		}
	}
}

// untilEnded waits for the end of a completion group, its task included.
func (b *badNode) untilEnded(id string) answer {
	b.t.Helper()
	return b.until("CompletionService/GetCompletionGroup", `{"id":"`+id+`"}`, func(a answer) bool {
		return a.field("status") == "DONE" || a.field("status") == "FAILED"
	})
}

// transferOf is the request for a transfer that waits to be started.
func (b *badNode) transferOf(id, fields string) string {
	return fmt.Sprintf(`{"start":false,"transfer":{"id":%q,"source":{"url":%q},"destination":{"url":%q}%s}}`,
		id, b.origin.URL("/"+id), "file://"+filepath.Join(b.root, id), fields)
}

const (
	createTransfer   = "TransferService/CreateTransfer"
	createGroup      = "GroupService/CreateGroup"
	createCompletion = "CompletionService/CreateCompletionGroup"
	addTransfers     = "CompletionService/AddTransfers"
	enable           = "CompletionService/EnableCompletionGroup"
)

// kinds describes how to create each kind of resource with a label, and how to find it.
func (b *badNode) kinds() []resource {
	return []resource{
		{createTransfer, "TransferService/GetTransfer", func(id, label string) string {
			return b.transferOf(id, `,"labels":{"a":"`+label+`"}`)
		}, func(id string) string { return `{"id":"` + id + `"}` }},
		{createGroup, "GroupService/GetGroup", func(id, label string) string {
			return `{"group":{"name":"` + id + `","labels":{"a":"` + label + `"}}}`
		}, func(id string) string { return `{"name":"` + id + `"}` }},
		{createCompletion, "CompletionService/GetCompletionGroup", func(id, label string) string {
			return `{"completionGroup":{"id":"` + id + `","labels":{"a":"` + label + `"}}}`
		}, func(id string) string { return `{"id":"` + id + `"}` }},
		{createCompletion, "CompletionService/GetCompletionGroup", func(id, label string) string {
			return `{"completionGroup":{"id":"w` + id + `","webhook":{"url":"` + b.origin.URL("/") + `"},"labels":{"a":"` + label + `"}}}`
		}, func(id string) string { return `{"id":"w` + id + `"}` }},
	}
}

type resource struct {
	create, get string
	body        func(id, label string) string
	named       func(id string) string
}

func TestSameIDTwice(t *testing.T) {
	b := startBad(t, nil)
	for _, kind := range b.kinds() {
		b.want("", kind.create, kind.body("x", "one"))
		first := b.want("", kind.get, kind.named("x"))
		b.want("", kind.create, kind.body("x", "one"))
		b.want(errcode.IDConflict, kind.create, kind.body("x", "two"))
		if again := b.want("", kind.get, kind.named("x")); again != first {
			t.Errorf("%s changed it from %s to %s", kind.create, first.body, again.body)
		}
	}
}

func TestManyCreatesOfOneID(t *testing.T) {
	speedtest.Full(t)
	b := startBad(t, nil)
	for _, kind := range b.kinds() {
		answers := make([]answer, 100)
		var all sync.WaitGroup
		for i := range answers {
			all.Go(func() { answers[i] = b.ask(kind.create, kind.body("race", fmt.Sprint(i%2))) })
		}
		all.Wait()
		made := b.want("", kind.get, kind.named("race"))
		conflicts := 0
		for _, a := range answers {
			switch {
			case a.code() == errcode.IDConflict:
				conflicts++
			case a.status != http.StatusOK, a.field("createTime") != made.field("createTime"), a.field("labels.a") != made.field("labels.a"):
				t.Errorf("concurrent %s = %d %s, want %s or 200 with the createTime and label of %s",
					kind.create, a.status, a.body, errcode.IDConflict, made.body)
			}
		}
		if conflicts != 50 {
			t.Errorf("%s: %d conflicts", kind.create, conflicts)
		}
	}
}

func TestMembersOfACompletionGroup(t *testing.T) {
	b := startBad(t, nil)
	b.want("", createCompletion, `{"completionGroup":{"id":"c"}}`)
	b.want("", createCompletion, `{"completionGroup":{"id":"other"}}`)
	for _, id := range []string{"m1", "m2"} {
		b.want("", createTransfer, b.transferOf(id, ""))
	}
	b.want("", createTransfer, b.transferOf("theirs", `,"completionGroup":"other"`))
	b.want(errcode.CompletionNotFound, createTransfer, b.transferOf("lost", `,"completionGroup":"none"`))
	b.want(errcode.NotFound, "TransferService/GetTransfer", `{"id":"lost"}`)
	b.want(errcode.CompletionNotFound, addTransfers, `{"id":"none","transfers":["m1"]}`)
	b.want(errcode.Members, addTransfers, `{"id":"c"}`)
	b.want(errcode.NotFound, addTransfers, `{"id":"c","transfers":["none"]}`)
	b.want(errcode.State, addTransfers, `{"id":"c","transfers":["theirs"]}`)
	for range 2 {
		got := b.want("", addTransfers, `{"id":"c","transfers":["m2","m1","m2","m1"]}`)
		if waiting := fmt.Sprint(got.field("members.waitingOn")); got.field("members.total") != 2.0 || waiting != "[m1 m2]" {
			t.Errorf("duplicates: %s", got.body)
		}
	}
	b.want(errcode.Members, createCompletion, `{"completionGroup":{"id":"own","submit":{"transfer":{`+
		`"source":{"url":"https://h/{name}"},"destination":{"url":"s3://b/{name}"},"completionGroup":"own"}}}}`)
	many, err := json.Marshal(slices.Repeat([]string{"m1"}, 10_001)) // as many as that in one call
	if err != nil {
		t.Fatal(err)
	}
	b.want(errcode.Members, addTransfers, `{"id":"c","transfers":`+string(many)+`}`)
	// A group without members fires when it is enabled.
	b.want("", createCompletion, `{"completionGroup":{"id":"empty"}}`)
	b.want("", enable, `{"id":"empty"}`)
	if got := b.untilEnded("empty"); got.field("status") != "DONE" || got.field("members.total") != 0.0 {
		t.Errorf("the empty group ended as %s, want DONE with 0 members", got.body)
	}
}

func TestEnabledCompletionGroup(t *testing.T) {
	b := startBad(t, nil)
	hooks := make(chan string, 100)
	b.origin.Handle("/hook", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { hooks <- r.Header.Get("Webhook-Id") }))
	b.origin.Set(func(o *webtest.Behavior) { o.Rate = 64 << 10 }) // 16 s
	b.want("", createCompletion, `{"completionGroup":{"id":"c","webhook":{"url":"`+b.origin.URL("/hook")+`"}}}`)
	for _, id := range []string{"m1", "m2"} {
		b.want("", createTransfer, b.transferOf(id, `,"completionGroup":"c"`))
	}
	b.want("", createTransfer, b.transferOf("late", ""))
	b.want(errcode.State, "CompletionService/RetryCompletionGroup", `{"id":"c"}`)
	b.want(errcode.State, "CompletionService/DeleteCompletionGroup", `{"id":"c"}`)
	for range 3 {
		if got := b.want("", enable, `{"id":"c"}`); got.field("status") != "ENABLED" {
			t.Errorf("EnableCompletionGroup = %s, want the status ENABLED", got.body)
		}
	}
	b.want(errcode.CompletionEnabled, addTransfers, `{"id":"c","transfers":["late"]}`)
	b.want(errcode.CompletionEnabled, createTransfer, b.transferOf("later", `,"completionGroup":"c"`))
	b.want(errcode.NotFound, "TransferService/GetTransfer", `{"id":"later"}`)
	b.want(errcode.State, "CompletionService/DeleteCompletionGroup", `{"id":"c"}`)
	b.want(errcode.State, "TransferService/DeleteTransfer", `{"id":"m1"}`)
	var all sync.WaitGroup
	for _, id := range []string{"m1", "m2", "m1", "m2"} {
		all.Go(func() {
			if a := b.ask("TransferService/CancelTransfer", `{"id":"`+id+`"}`); a.field("status") != "CANCELED" {
				t.Errorf("CancelTransfer(%s) = %s, want the status CANCELED", id, a.body)
			}
		})
	}
	all.Wait()
	got := b.untilEnded("c")
	if got.field("members.canceled") != 2.0 || got.field("task.status") != "SUCCEEDED" || got.field("task.attempts") != 1.0 {
		t.Errorf("the group ended as %s, want 2 canceled members and a task that succeeded at the first attempt", got.body)
	}
	// The group's decision is final.
	if again := b.want("", enable, `{"id":"c"}`); again.field("status") != "DONE" {
		t.Errorf("EnableCompletionGroup after the end = %s, want the status DONE", again.body)
	}
	tasks, _ := b.want("", "TaskService/ListTasks", `{}`).field("tasks").([]any)
	if id := <-hooks; len(tasks) != 1 || len(hooks) != 0 || id != got.field("task.id") {
		t.Errorf("%d tasks, %d more deliveries, the first of %s", len(tasks), len(hooks), id)
	}
}

func TestCommandsThatDoNotFit(t *testing.T) {
	b := startBad(t, nil)
	command := func(code errcode.Code, name, id, status string) {
		t.Helper()
		got := b.want(code, "TransferService/"+name+"Transfer", `{"id":"`+id+`"}`)
		now := got.field("status")
		// A queued transfer may already be running.
		if code == "" && now != status && (status != "QUEUED" || now != "RUNNING") {
			t.Errorf("%sTransfer(%s) = %s, want the status %s", name, id, got.body, status)
		}
	}
	for _, name := range []string{"Cancel", "Pause", "Resume", "Retry", "Start", "Delete", "Acknowledge"} {
		command(errcode.NotFound, name, "none", "")
	}
	start := func(id string) {
		b.want("", createTransfer, strings.Replace(b.transferOf(id, ""), "false", "true", 1))
	}
	ended := func(id, status string) {
		t.Helper()
		b.until("TransferService/GetTransfer", `{"id":"`+id+`"}`, func(a answer) bool { return a.field("status") == status })
	}
	start("done")
	ended("done", "COMPLETED")
	b.origin.Set(func(o *webtest.Behavior) {
		o.Status = http.StatusForbidden
		o.StatusTimes = webtest.Always
	})
	start("failed")
	ended("failed", "FAILED")
	for _, id := range []string{"done", "failed"} {
		status := map[string]string{"done": "COMPLETED", "failed": "FAILED"}[id]
		command("", "Cancel", id, status)
		command("", "Cancel", id, status)
		command(errcode.State, "Pause", id, "")
		command(errcode.State, "Resume", id, "")
		command(errcode.State, "Start", id, "")
	}
	command(errcode.State, "Retry", "done", "")
	b.origin.Set(func(o *webtest.Behavior) { *o = webtest.Behavior{Rate: 64 << 10} })
	command("", "Retry", "failed", "QUEUED")
	for _, step := range []struct{ name, status string }{
		{"Pause", "PAUSED"},
		{"Pause", "PAUSED"},
		{"Retry", "PAUSED"},
		{"Resume", "QUEUED"},
		{"Resume", "QUEUED"},
		{"Pause", "PAUSED"},
		{"Cancel", "CANCELED"},
		{"Cancel", "CANCELED"},
	} {
		command("", step.name, "failed", step.status)
	}
	for _, name := range []string{"Pause", "Resume", "Retry", "Start"} {
		command(errcode.State, name, "failed", "")
	}
	// A store may need some time to remove the data of a canceled transfer.
	b.until("TransferService/GetTransfer", `{"id":"failed"}`, func(answer) bool {
		return slices.Equal(nodetest.NamesIn(t, b.root), []string{"done"})
	})
}
