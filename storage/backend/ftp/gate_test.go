package ftp_test

import (
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/transfer/hostlimit"
)

func TestGateLearnsFromRefusedLogin(t *testing.T) {
	for _, refusal := range []string{"421 Too many connections", "530 Sorry, the maximum number of clients (2) for this user are already connected.", ftptest.HangUp} {
		t.Run(refusal[:3], func(t *testing.T) { checkGateLearns(t, refusal) })
	}
}

func checkGateLearns(t *testing.T, refusal string) {
	dir := t.TempDir()
	backendtest.Folder(dir).Put(t, "large", make([]byte, 1<<20), time.Unix(1e9, 0))
	server := ftptest.New(t, dir)
	server.Rewrite(func(reply string) string {
		if strings.HasPrefix(reply, "230") && server.Accepted.Load() > 2 {
			return refusal
		}
		return reply
	})
	client, at := clientOf(t, server, "large")
	gates := hostgate.New()
	open := func() (*backend.Response, error) {
		return client.Open(gates.Context(t.Context(), hostgate.Call{}), at.Request())
	}
	var held []*backend.Response
	for range 2 {
		r, err := open()
		if err != nil {
			t.Fatal(err)
		}
		held = append(held, r)
	}
	defer held[1].Body.Close()
	third := make(chan error, 1)
	go func() {
		r, err := open()
		if err == nil {
			err = r.Body.Close()
		}
		third <- err
	}()
	for u := gates.Usage()[0]; (u.Refusals == 0 || u.Waiting == 0) && len(third) == 0; u = gates.Usage()[0] {
		runtime.Gosched()
	}
	if u := gates.Usage()[0]; u.InUse != 2 || u.Logins[0].Learned.Connections != 2 {
		t.Errorf("got %+v, want two of two connections", u)
	}
	_, _ = io.Copy(io.Discard, held[0].Body)
	_ = held[0].Body.Close()
	if err := <-third; err != nil {
		t.Errorf("the refused request did not wait for a connection: %v", err)
	}
}

func TestIdleConnectionEndsWithTheShare(t *testing.T) {
	dir := t.TempDir()
	backendtest.Folder(dir).Put(t, "f", []byte("content"), time.Unix(1e9, 0))
	server := ftptest.New(t, dir)
	client, at := clientOf(t, server, "f")
	gates := hostgate.New()
	host := hostlimit.Key(server.Addr)
	for i, between := range []int{1, 0, 1} {
		gates.SetShare(host, hostgate.Share{Connections: 1, Stated: true})
		if _, err := client.Stat(gates.Context(t.Context(), hostgate.Call{}), at); err != nil {
			t.Fatalf("request %d: %v", i, err)
		}
		gates.SetShare(host, hostgate.Share{Connections: between, Stated: true})
	}
	if got := server.Accepted.Load(); got != 2 {
		t.Errorf("with a share that was 0 once, the server got %d connections, want 2", got)
	}
}
