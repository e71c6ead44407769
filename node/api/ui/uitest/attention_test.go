//go:build integration

package uitest

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	pb "godwit/protos/godwit/v1"
)

// A transfer and a sync that completed with a warning need attention until they are acknowledged.
func TestWarningsNeedAttention(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	unconfirmed := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n", requests.Add(1), " rows\n")
			_ = conn.(*tls.Conn).NetConn().Close()
		}
	}))
	defer unconfirmed.Close()
	s := newServer(t, "n1")
	report := s.transfer("report", unconfirmed.URL+"/report.csv", "report.csv")
	report.Network = &pb.Network{InsecureTls: true}
	_, err := s.Create(t.Context(), report, true)
	check(t, err)
	s.write(t, "from/file", "from/file.tmp")
	filtered := &pb.Sync{
		Name:     "filtered",
		Template: &pb.Transfer{Source: s.place("from/"), Destination: s.place("to/")},
		Filter:   &pb.SyncFilter{Exclude: []string{"*.tmp"}},
	}
	_, err = s.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: filtered})
	check(t, err)
	_, err = s.RunSyncFiles(t.Context(), "filtered", []string{"file", "file.tmp"}, false)
	check(t, err)

	p := visit(t, s, "")
	p.sectionLists("Needs attention", "report.csv", "filtered")
	p.rowShows("report.csv", "file may be incomplete")
	p.rowShows("filtered", "filter excludes")
	p.goTo("#/activity?section=attention")
	p.sectionLists("Needs attention", "report.csv", "filtered")
	p.press("Acknowledge report.csv")
	p.sectionLists("Needs attention", "filtered")
	p.press("Acknowledge filtered")
	p.sectionLists("Needs attention")
}

// The tasks of a group and of a transfer need attention until they are delivered or deleted.
func TestAbandonedTasksNeedAttention(t *testing.T) {
	t.Parallel()
	var repaired atomic.Bool
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && !repaired.Load() {
			w.WriteHeader(http.StatusGone)
		}
	}))
	defer origin.Close()
	s := newServer(t, "n1")
	hook := &pb.Webhook{Url: origin.URL + "/hook"}
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "release", Webhook: hook})
	check(t, err)
	_, err = s.EnableCompletionGroup(t.Context(), "release")
	check(t, err)
	_, err = s.WaitCompletionGroup(t.Context(), "release", nil)
	check(t, err)
	single := s.transfer("single", origin.URL+"/file", "file")
	single.Webhook = hook
	_, err = s.Create(t.Context(), single, true)
	check(t, err)

	p := visit(t, s, "")
	p.sectionLists("Needs attention", "single", "release")
	p.rowShows("single", "Not delivered after 1 attempt")
	repaired.Store(true)
	p.press("Redeliver the task of single")
	p.sectionLists("Needs attention", "release")
	p.press("Delete release")
	p.press("Delete")
	p.sectionLists("Needs attention")
}
