//go:build integration

package systemtest

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"godwit"
	"godwit/client"
)

// wantKind checks that an error has a code, and matches one sentinel or none.
func wantKind(t *testing.T, what string, err, want error) {
	t.Helper()
	if client.CodeOf(err) == "" {
		t.Errorf("%s: the error %v has no code", what, err)
	}
	for _, kind := range []error{
		fs.ErrExist, fs.ErrNotExist, fs.ErrPermission, godwit.ErrCanceled, godwit.ErrUnknown, godwit.ErrOutdated,
		godwit.ErrConflict, godwit.ErrChecksum, godwit.ErrClosed,
	} {
		if got := errors.Is(err, kind); got != errors.Is(want, kind) {
			t.Errorf("%s: errors.Is(%v, %q) = %v", what, err, kind, got)
		}
	}
}

func TestErrors(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	check(t, os.WriteFile(w.dir+"/there", nil, 0o600))
	for name, tc := range map[string]struct {
		request godwit.Request
		want    error
	}{
		"404":            {w.get("/status/404", "a"), fs.ErrNotExist},
		"410":            {w.get("/status/410", "b"), fs.ErrNotExist},
		"401":            {w.get("/status/401", "c"), fs.ErrPermission},
		"403":            {w.get("/status/403", "d"), fs.ErrPermission},
		"400":            {w.get("/status/400", "e"), nil},
		"existing file":  {w.get("/file", "there"), fs.ErrExist},
		"missing upload": {godwit.Request{Upload: true, URL: w.url + "/up", Path: w.dir + "/missing"}, fs.ErrNotExist},
		"wrong checksum": {godwit.Request{URL: w.url + "/file", Path: w.dir + "/f", SHA256: strings.Repeat("AB", 32)}, godwit.ErrChecksum},
		"no URL":         {godwit.Request{Path: w.dir + "/g"}, nil},
		"no path":        {godwit.Request{URL: w.url + "/file"}, nil},
	} {
		last, err := w.run(m, tc.request)
		wantKind(t, name, err, tc.want)
		if last != nil && (last.Status != godwit.Failed || last.Attention == nil) {
			t.Errorf("%s: the last state is %+v", name, last)
		}
		if status, notNumber := strconv.Atoi(name); notNumber == nil && last.HTTPStatus != status {
			t.Errorf("%s: HTTPStatus is %d", name, last.HTTPStatus)
		}
		if last != nil && !strings.HasPrefix(last.Err.Error(), "transfer "+last.ID) {
			t.Errorf("%s: Err is %q", name, last.Err)
		}
	}

	must(w.run(m, w.get("/one/name", "")))
	_, err := w.run(m, w.get("/other/name", ""))
	wantKind(t, "two sources with one name", err, fs.ErrExist)

	held := must(m.Start(w.ctx, w.get("/held", "held")))
	_, err = m.Start(w.ctx, w.get("/file", "held"))
	wantKind(t, "busy destination", err, godwit.ErrConflict)
	_, err = m.Start(w.ctx, godwit.Request{ID: held.ID, URL: w.url + "/file", Path: w.dir + "/other"})
	wantKind(t, "ID of another request", err, godwit.ErrConflict)
	check(t, held.Cancel(w.ctx))
	_, err = held.Wait(w.ctx)
	wantKind(t, "canceled", err, godwit.ErrCanceled)
	_, err = m.Get(w.ctx, "nobody")
	wantKind(t, "unknown transfer", err, godwit.ErrUnknown)
	wantKind(t, "unknown group", m.RetryGroup(w.ctx, "nobody"), godwit.ErrUnknown)
	_, err = godwit.New(m.Client()).Start(w.ctx, godwit.Request{URL: w.url + "/file", Path: "relative"})
	wantKind(t, "relative path on a service", err, nil)

	noSocket := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", w.dir+"/no.sock")
	}}
	c := must(client.New(client.Config{Servers: []string{"localhost"}, HTTPClient: &http.Client{Transport: noSocket}, MinBackoff: 1}))
	_, err = godwit.New(c).Get(w.ctx, "a")
	wantKind(t, "missing socket", err, nil)
}

func TestAcknowledgeFreesAnID(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	backup := godwit.Request{ID: "a", Upload: true, URL: w.url + "/backup", Path: w.dir + "/backup"}
	for _, text := range []string{"Monday", "Friday"} {
		check(t, os.WriteFile(backup.Path, []byte(text), 0o600))
		last := must(w.run(m, backup))
		body := must(last.Response(w.ctx))
		if got := string(must(io.ReadAll(body))); got != "PUT  "+text {
			t.Errorf("on %s, the server has received %q", text, got)
		}
		check(t, body.Close())
		check(t, last.Acknowledge(w.ctx))
	}

	r := w.get("/flaky", "a")
	r.ID = "a"
	failed, err := w.run(m, r)
	wantKind(t, "missing source", err, fs.ErrNotExist)
	check(t, failed.Acknowledge(w.ctx))
	w.release()
	for range 2 {
		w.acknowledge(must(m.Start(w.ctx, r)))
	}
}

func TestUploads(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	path := w.dir + "/photo.jpg"
	check(t, os.WriteFile(path, []byte(content), 0o600))
	header := http.Header{"X-Test": {"yes"}}
	for _, tc := range []struct {
		request godwit.Request
		want    []string
	}{
		{godwit.Request{Upload: true, URL: w.url + "/a", Path: path, Header: header}, []string{"PUT yes " + content}},
		{
			godwit.Request{Upload: true, URL: w.url + "/b", Header: header, Form: []godwit.Part{{Name: "title", Text: "Dawn"}, {Name: "photo", Path: path}}},
			[]string{"POST yes ", "\"title\"\r\n\r\nDawn", `name="photo"; filename="photo.jpg"`, "Content-Type: application/octet-stream\r\n\r\n" + content},
		},
	} {
		body := must(must(w.run(m, tc.request)).Response(w.ctx))
		got := string(must(io.ReadAll(body)))
		check(t, body.Close())
		for _, want := range tc.want {
			if !strings.Contains(got, want) {
				t.Errorf("the server has received %q, which lacks %q", got, want)
			}
		}
	}
}

// TestWatchYieldsEachRefusalOnce renews a link with another that has expired, and then with a good one.
func TestWatchYieldsEachRefusalOnce(t *testing.T) {
	w := newWorld(t)
	r := w.get("/status/403?1", "a")
	r.PauseOn = []int{403}
	links := []string{"/status/403?2", "/file"}
	var last *godwit.Transfer
	for state, err := range must(w.open().Start(w.ctx, r)).Watch(w.ctx) {
		last = must(state, err)
		if last.HTTPStatus != http.StatusForbidden {
			continue
		}
		if len(links) == 0 || last.Status != godwit.Paused || !errors.Is(last.Err, fs.ErrPermission) {
			t.Fatalf("Watch has yielded an unexpected refusal: %+v", last)
		}
		check(t, last.Renew(w.ctx, w.url+links[0]))
		links = links[1:]
	}
	if last.Status != godwit.Completed {
		t.Errorf("the last state is %+v", last)
	}
}

// TestRefusalInMidDownload has a server that responds with at most 1 MiB, and only from the first byte.
func TestRefusalInMidDownload(t *testing.T) {
	w := newWorld(t)
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if asked := r.Header.Get("Range"); asked != "" && !strings.HasPrefix(asked, "bytes=0-") {
			rw.WriteHeader(http.StatusForbidden)
			return
		}
		r.Header.Set("Range", "bytes=0-1048575")
		rw.Header().Set("ETag", `"a"`)
		http.ServeContent(rw, r, "a.bin", time.Unix(1e9, 0), strings.NewReader(strings.Repeat("a", 2<<20)))
	}))
	defer server.Close()
	r := godwit.Request{URL: server.URL, Path: w.dir + "/a", PauseOn: []int{403}}
	for state, err := range must(w.open().Start(w.ctx, r)).Watch(w.ctx) {
		if must(state, err).Status == godwit.Paused {
			if state.HTTPStatus != http.StatusForbidden || state.Total != 2<<20 {
				t.Errorf("the paused state is %+v", state)
			}
			return
		}
	}
	t.Error("the download has not paused")
}

func TestCloseEndsAWait(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	var last *godwit.Transfer
	var err error
	for last, err = range must(m.Start(w.ctx, w.get("/held", "a"))).Watch(w.ctx) {
		check(t, m.Close())
	}
	if last == nil || !errors.Is(err, http.ErrServerClosed) {
		t.Errorf("the watch has ended with %+v, %v", last, err)
	}
	wantKind(t, "watch", err, godwit.ErrClosed)
	_, err = m.Get(w.ctx, last.ID)
	wantKind(t, "later call", err, godwit.ErrClosed)
}

func TestQueueContinuesFromTheCurrentTransfer(t *testing.T) {
	w := newWorld(t)
	m := w.open()
	var tracks []*godwit.Transfer
	for _, r := range []godwit.Request{w.get("/held", "0"), w.get("/held", "1"), w.get("/file", "2")} {
		r.Queue = "playlist"
		tracks = append(tracks, must(m.Start(w.ctx, r)))
	}
	if got := must(m.Client().Group(w.ctx, "playlist")).GetLimit(); got != 1 {
		t.Errorf("the queue runs %d transfers at a time", got)
	}
	check(t, tracks[2].MakeCurrent(w.ctx))
	must(tracks[2].Wait(w.ctx))
}
