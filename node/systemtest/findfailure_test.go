//go:build integration || race

package systemtest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// logged returns the lines of a log that name a transfer. Each line must name the transfer in the
// field "transfer" only.
func logged(t *testing.T, log, id string) []map[string]any {
	t.Helper()
	var out []map[string]any
	for line := range strings.Lines(log) {
		if !strings.Contains(line, id) {
			continue
		}
		var fields map[string]any
		if err := json.Unmarshal([]byte(line), &fields); err != nil {
			t.Fatalf("decoding the log line %s: %v", line, err)
		}
		if fields["transfer"] != id || strings.Count(line, id) != 1 {
			t.Errorf("not named by the field transfer alone: %s", line)
		}
		out = append(out, fields)
	}
	return out
}

// TestFindFailedTransfer follows the steps of an operator woken by an alert: from the error code in
// the metrics to the log line, and from there to the web page and the trace.
func TestFindFailedTransfer(t *testing.T) {
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1 << 10})
	gone := webtest.New(t, webtest.Options{Seed: 1, Size: 1, Behavior: webtest.Behavior{Status: 404, StatusTimes: webtest.Always}})
	exported := startCollector(t)
	root := t.TempDir()
	var log logBuffer
	n := startNode(t, config.Config{
		FileRoots: []string{root}, EgressAllow: []string{"127.0.0.0/8"},
		Logger: slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	})
	create := func(id, source string) {
		_, err := nodetest.RPC(n).CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: &pb.Transfer{
			Id: id, Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: "file://" + root + source[len(source)-2:]},
		}})
		if err != nil {
			t.Fatal(err)
		}
	}
	create("the-good-one", origin.URL("/a"))
	create("the-lost-one", gone.URL("/b"))
	for _, id := range []string{"the-good-one", "the-lost-one"} {
		nodetest.Get(t, http.DefaultClient, "http://"+n.Addr()+"/v1/transfers/"+id+"?watch", http.StatusOK) // to its end
	}

	metrics := nodetest.Get(t, http.DefaultClient, "http://"+n.Addr()+"/metrics", http.StatusOK)
	failures := regexp.MustCompile(`godwit_transfer_failures_total\{code="([^"]+)"\} [^0]`).FindAllStringSubmatch(metrics, -1)
	if len(failures) != 1 || failures[0][1] != string(errcode.Status) {
		t.Fatalf("the metrics count %q", failures)
	}
	found := regexp.MustCompile(`"transfer":"([^"]+)".*"code":"` + regexp.QuoteMeta(failures[0][1]) + `"`).FindStringSubmatch(log.String())
	if found == nil {
		t.Fatalf("no line with the code: %s", log.String())
	}
	id := found[1]
	lines := logged(t, log.String(), id)
	last := lines[len(lines)-1]
	if id != "the-lost-one" || last["msg"] != "transfer failed" {
		t.Errorf("the log ends with %v", last)
	}
	if !regexp.MustCompile(fmt.Sprintf(`godwit_host_errors_total\{host="%s"\} [^0]`, last["host"])).MatchString(metrics) {
		t.Errorf("the metrics count no error of %v", last["host"])
	}

	list := firstPage(t, "http://"+n.Addr()+"/v1/transfers?status=FAILED&newestFirst=true&watch=")
	if len(list) != 1 || list[0].ID != id || list[0].Error.Code != failures[0][1] {
		t.Errorf("the page lists %+v", list)
	}
	why, err := nodetest.RPC(n).ExplainTransfer(t.Context(), &pb.ExplainTransferRequest{Id: id})
	if err != nil || !strings.Contains(strings.Join(why.GetReasons(), "\n"), "404") {
		t.Errorf("explained by %v, %v", why, err)
	}

	span := <-exported
	for attribute(span, "godwit.transfer.id") != id {
		span = <-exported
	}
	if code := attribute(span, "error.type"); code != failures[0][1] {
		t.Errorf("the trace tells %q", code)
	}
}

type listed struct {
	ID    string
	Error struct{ Code string }
}

// firstPage reads a watched list until there are transfers, as the web page does.
func firstPage(t *testing.T, url string) []listed {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		var message struct{ Page *struct{ Transfers []listed } }
		if err := json.Unmarshal(lines.Bytes(), &message); err != nil {
			t.Fatalf("decoding the message %s: %v", lines.Bytes(), err)
		}
		if message.Page != nil {
			return message.Page.Transfers
		}
	}
	t.Fatalf("the watch ended without a page: status %s, error %v", response.Status, lines.Err())
	return nil
}
