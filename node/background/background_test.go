package background

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"godwit/internal/costtest"
)

func TestTicketStoresNoSecret(t *testing.T) {
	const secret = "hunter2"
	text, err := json.Marshal(environmentOf(Variables{
		"AWS_PROFILE":           "work",
		"AWS_SECRET_ACCESS_KEY": secret,
		"AZURE_STORAGE_KEY":     secret,
		"HF_TOKEN":              secret,
		"HF_ENDPOINT":           "https://ann:" + secret + "@hub.example",
		"https_proxy":           "ann:" + secret + "@proxy.example:3128",
		"DATABASE_PASSWORD":     secret,
	}))
	if err != nil || strings.Contains(string(text), secret) || !strings.Contains(string(text), "work") {
		t.Errorf("the stored environment is %s (%v), want the profile but no secret", text, err)
	}
}

func TestRestoreKeepsAccountsApart(t *testing.T) {
	e := environmentOf(Variables{"AWS_PROFILE": "work", "HF_TOKEN": "same", "AZURE_STORAGE_KEY": "old"})
	got := e.restore(Variables{
		"AWS_PROFILE": "private", "AWS_REGION": "eu-west-1", "HF_TOKEN": "same", "AZURE_STORAGE_KEY": "new", "SSH_AUTH_SOCK": "/agent",
	})
	want := Variables{"AWS_PROFILE": "work", "HF_TOKEN": "same", "SSH_AUTH_SOCK": "/agent"}
	if !maps.Equal(got, want) {
		t.Errorf("a revived keeper gets %v, want %v", got, want)
	}
}

// TestReleasedTicket reads a ticket with every field, as version 0.6.0 writes it. Work that is interrupted by the
// reboot after an upgrade depends on such a file.
func TestReleasedTicket(t *testing.T) {
	const text = `{"transfers":["t1"],"syncs":[{"name":"s1","run":2,"partial":true,"strict":true}],"incomplete":true,
		"then":"make","dir":"/home/you","notify":true,
		"environment":{"machine":"m1","umask":18,"variables":{"AWS_PROFILE":"work"},"secrets":{"HF_TOKEN":"68247bfcb8"},
			"slots":3,"memoryBudget":4},
		"needs":{"variables":["HF_TOKEN"],"agentKeys":["SHA256:key"],"awsProfiles":["work"]},
		"denied":true,"problem":"the login has expired","since":"2026-12-31T12:00:00Z"}`
	f := Folder{t.TempDir()}
	if err := f.create(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(f.path("tickets", "request-random.waiting"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	want := &Ticket{
		Name:       Name{ID: "request-random", Owner: Waiting},
		Transfers:  []string{"t1"},
		Syncs:      []SyncRun{{Name: "s1", Run: 2, RunKind: RunKind{Partial: true}}},
		Incomplete: true,
		Then:       "make",
		Dir:        "/home/you",
		Notify:     true,
		Environment: Environment{
			Machine:      "m1",
			Umask:        0o022,
			Variables:    map[string]string{"AWS_PROFILE": "work"},
			Secrets:      map[string]string{"HF_TOKEN": secretHash("HF_TOKEN", "token")},
			Slots:        3,
			MemoryBudget: 4,
		},
		Needs:   Needs{Variables: []string{"HF_TOKEN"}, AgentKeys: []string{"SHA256:key"}, AWSProfiles: []string{"work"}},
		Denied:  true,
		Problem: "the login has expired",
		Since:   time.Date(2026, 12, 31, 12, 0, 0, 0, time.UTC),
	}
	got, err := f.Idle()
	if err != nil || len(got) != 1 {
		t.Fatalf("Idle() = %v, %v; want one ticket", got, err)
	}
	if !reflect.DeepEqual(got[0], want) {
		t.Errorf("the ticket is read as %+v, want %+v", got[0], want)
	}
}

func TestLogIsBounded(t *testing.T) {
	f := Folder{t.TempDir()}
	if err := f.create(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(f.LogPath(), []byte(strings.Repeat("x", 3*maxLog)+"end"), 0o600); err != nil {
		t.Fatal(err)
	}
	f.TrimLog()
	log, _ := os.ReadFile(f.LogPath())
	old, _ := os.ReadFile(f.LogPath() + ".1")
	if len(log) != 0 || len(old) != maxLog || !strings.HasSuffix(string(old), "end") {
		t.Errorf("the log has %d bytes and the old log %d, want none and the last %d", len(log), len(old), maxLog)
	}
}

func FuzzParseTicket(f *testing.F) {
	f.Add([]byte(`{"transfers":["a"],"then":"true","environment":{"umask":18,"variables":{"TZ":"UTC"}},"needs":{}}`))
	f.Add([]byte(`{"syncs":[{"name":"s","run":2}]}`))
	f.Add([]byte(`{"transfers":[]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		ticket, err := parseTicket(text)
		if err != nil {
			return
		}
		written, err := json.Marshal(ticket)
		if err != nil {
			return // a time beyond the year 9999
		}
		again, err := parseTicket(written)
		if err != nil || again.Then != ticket.Then || again.newID()[:16] != ticket.newID()[:16] {
			t.Errorf("%s was written as %s, which is read as %+v (%v)", text, written, again, err)
		}
	})
}

func TestHugeTicketIsNotRead(t *testing.T) {
	f := Folder{t.TempDir()}
	name := Name{ID: "a-b", Owner: Paused}
	if err := errors.Join(f.create(), os.WriteFile(f.ticketPath(name), nil, 0o600), os.Truncate(f.ticketPath(name), maxTicket+1)); err != nil {
		t.Fatal(err)
	}
	before := costtest.Allocated()
	_, err := f.Read(name)
	costtest.Allocated().Since(before).Check(t, 1, costtest.Allocations{Count: 1000, Bytes: 1 << 20})
	if !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want a damaged ticket", err)
	}
}
