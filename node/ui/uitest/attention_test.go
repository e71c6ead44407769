//go:build integration

package uitest

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	pb "godwit/protos/godwit/v1"
)

// A transfer and a sync that have completed with a doubt need attention until they are acknowledged.
func TestDoubtsNeedAttention(t *testing.T) {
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
	s.write(t, "from/file")
	check(t, os.Symlink("file", strings.TrimPrefix(s.place("from/link").GetUrl(), "file://")))
	links := &pb.Sync{Name: "links", Template: &pb.Transfer{Source: s.place("from/"), Destination: s.place("to/")}}
	_, err = s.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: links, Run: true})
	check(t, err)

	p := visit(t, s, "")
	p.sectionLists("Needs attention", "report.csv", "links")
	p.rowShows("report.csv", "the file may be incomplete")
	p.rowShows("links", "skipped")
	p.goTo("#/activity?section=attention")
	p.sectionLists("Needs attention", "report.csv", "links")
	p.press("Acknowledge report.csv")
	p.sectionLists("Needs attention", "links")
	p.press("Acknowledge links")
	p.sectionLists("Needs attention")
}
