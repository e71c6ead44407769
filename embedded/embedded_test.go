//go:build unix

package embedded

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
)

// hostFolder, when set, makes the test binary a program with an engine in that folder.
const hostFolder = "GODWIT_TEST_HOST_DIR"

func TestMain(m *testing.M) {
	if folder := os.Getenv(hostFolder); folder != "" {
		runHost(folder)
	}
	m.Run()
}

// runHost runs an engine until standard input ends, and then crashes.
func runHost(folder string) {
	debug.SetCrashOutput(must(os.Create(folder+"/crash")), debug.CrashOptions{})
	e := must(Open(context.Background(), folder+"/state", nil))
	fmt.Println("open")
	io.Copy(io.Discard, os.Stdin)
	e.Close()
	panic("of the host")
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// host is a process of runHost, with a client that has joined its engine as a command does.
type host struct {
	*exec.Cmd
	client *client.Client
	stdin  io.Closer
	output *bufio.Reader
}

func startHost(t *testing.T, folder string, env ...string) host {
	t.Helper()
	speedtest.Slow(t)
	h := host{Cmd: exec.CommandContext(t.Context(), os.Args[0])}
	h.Env = append(os.Environ(), append(env, hostFolder+"="+folder)...)
	h.stdin = must(h.StdinPipe())
	h.output = bufio.NewReader(must(h.StdoutPipe()))
	h.Stderr = h.Stdout
	if err := h.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { h.Wait() })
	if line, err := h.output.ReadString('\n'); line != "open\n" {
		t.Fatalf("the host has printed %q, %v", line, err)
	}
	toHost := node.SocketTransport(func(ctx context.Context) (net.Conn, error) { return node.DialWorker(ctx, folder+"/state", "") })
	t.Cleanup(toHost.CloseIdleConnections)
	h.client = must(client.New(client.Config{Servers: []string{node.AttachedURL}, HTTPClient: &http.Client{Transport: toHost}}))
	return h
}

func open(t *testing.T, folder string) *Engine {
	t.Helper()
	e := must(Open(t.Context(), folder+"/state", nil))
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return e
}

// origin serves a file. It holds back the second half until it is released.
type origin struct {
	*httptest.Server
	content  []byte
	released atomic.Bool
	// sent counts the bytes after the release.
	sent atomic.Int64
}

type readerAt func(p []byte, offset int64) (int, error)

func (f readerAt) ReadAt(p []byte, offset int64) (int, error) { return f(p, offset) }

func startOrigin(t *testing.T) *origin {
	o := &origin{content: make([]byte, 24<<20)}
	rand.NewChaCha8([32]byte{}).Read(o.content)
	size := int64(len(o.content))
	o.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		released := o.released.Load()
		read := func(p []byte, offset int64) (int, error) {
			if released {
				o.sent.Add(int64(len(p)))
			} else if offset > size/2 {
				<-r.Context().Done()
				return 0, r.Context().Err()
			}
			return copy(p, o.content[offset:]), nil
		}
		w.Header().Set("ETag", `"1"`)
		http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(readerAt(read), 0, size))
	}))
	t.Cleanup(o.Close)
	return o
}

func download(url, folder string) *pb.Transfer {
	return &pb.Transfer{
		Id:          "a",
		Source:      &pb.Endpoint{Url: url},
		Destination: &pb.Endpoint{Url: "file://" + folder + "/a"},
		PartSize:    5 << 20,
		Connections: 1,
	}
}

func TestDownloadResumesAfterReopening(t *testing.T) {
	speedtest.Slow(t)
	for name, start := range map[string]func(*testing.T, string) (*client.Client, func()){
		"closed": func(t *testing.T, folder string) (*client.Client, func()) {
			e := open(t, folder)
			return e.Client, func() { e.Close() }
		},
		"killed": func(t *testing.T, folder string) (*client.Client, func()) {
			h := startHost(t, folder)
			return h.client, func() {
				h.Process.Kill()
				h.Wait()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			folder := t.TempDir()
			o := startOrigin(t)
			first, stop := start(t, folder)
			created := must(first.Create(ctx, download(o.URL, folder), true))
			// The ETag changes when the stored bytes are recorded.
			for state, err := range first.Watch(ctx, "a") {
				if must(state, err).GetEtag() != created.GetEtag() {
					break
				}
			}
			stop()
			o.released.Store(true)

			// Changed settings do not hold the download back.
			defer syscall.Umask(syscall.Umask(0o027))
			if last, err := must(open(t, folder).Attach(ctx, "a")).Wait(ctx, nil); err != nil {
				t.Fatalf("Wait after reopening = %v, %v; want no error", last, err)
			}
			if !bytes.Equal(must(os.ReadFile(folder+"/a")), o.content) {
				t.Error("the content differs")
			}
			if o.sent.Load() >= int64(len(o.content)) {
				t.Errorf("%d bytes were sent after reopening", o.sent.Load())
			}
		})
	}
}

func TestSyncResumesAfterReopening(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	folder := t.TempDir()
	listing := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-listing:
			http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(`<html><title>Index of /</title><a href="a.html">a.html</a></html>`))
		case <-r.Context().Done():
		}
	}))
	t.Cleanup(server.Close)
	first := open(t, folder)
	ends := &pb.Transfer{Source: &pb.Endpoint{Url: server.URL + "/"}, Destination: &pb.Endpoint{Url: "file://" + folder + "/out/"}}
	must(first.CreateSync(ctx, &pb.CreateSyncRequest{Sync: &pb.Sync{Name: "s", Template: ends}, Run: true}))
	first.Close()
	close(listing)
	var last *pb.Sync
	for state, err := range open(t, folder).WatchSync(ctx, "s", 1) {
		last = must(state, err)
	}
	if last.GetStatus() != pb.Sync_COMPLETED || last.GetCounts().GetNew() != 1 {
		t.Errorf("the run has ended as %v", last)
	}
}

func TestFolderInUse(t *testing.T) {
	folder := t.TempDir()
	dataDir := folder + "/state"
	command := must(node.Attach(t.Context(), node.EmbedConfig{DataDir: dataDir}))
	if _, err := Open(t.Context(), dataDir, nil); !errors.Is(err, ErrInUse) {
		t.Errorf("beside a command: %v", err)
	}
	command.Close(t.Context())
	open(t, folder)
	if _, err := Open(t.Context(), dataDir, nil); !errors.Is(err, ErrInUse) {
		t.Errorf("beside an engine: %v", err)
	}
	if _, err := node.New(config.Config{DataDir: dataDir, APIAddr: "127.0.0.1:0"}); !strings.Contains(fmt.Sprint(err), "another node is running") {
		t.Errorf("a service beside an engine: %v", err)
	}
}

func TestCloseEndsCallsAndGoroutines(t *testing.T) {
	speedtest.Slow(t)
	folder := t.TempDir()
	o := startOrigin(t)
	before := goleak.IgnoreCurrent()
	e := open(t, folder)
	_, waitErr := must(e.Download(t.Context(), download(o.URL, folder))).Wait(t.Context(), func(state *pb.Transfer) {
		if state.GetProgress().GetBytesOnWire() > 0 {
			e.Close()
		}
	})
	_, callErr := e.Get(t.Context(), "a")
	for _, err := range []error{waitErr, callErr} {
		if client.CodeOf(err) != client.CodeUnreachable || !errors.Is(err, http.ErrServerClosed) {
			t.Errorf("after Close: %v", err)
		}
	}
	// Timers of the actor library run out within a second. Each search waits for a part of that.
	leak := goleak.Find(before)
	for end := time.Now().Add(10 * time.Second); leak != nil && time.Now().Before(end); {
		leak = goleak.Find(before)
	}
	if leak != nil {
		t.Errorf("goroutines remain 10 seconds after Close: %v", leak)
	}
}

func TestCanceledOpenReleasesTheFolder(t *testing.T) {
	folder := t.TempDir()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if e, err := Open(ctx, folder+"/state", nil); err == nil { // the start was quicker
		e.Close()
	} else if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	open(t, folder)
}

// TestCloseDuringCalls checks that all calls end, and that what they have created is kept.
func TestCloseDuringCalls(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	folder := t.TempDir()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	e := open(t, folder)
	var calls sync.WaitGroup
	var created sync.Map
	for caller := range 8 {
		calls.Go(func() {
			for i := 0; ; i++ {
				id := fmt.Sprintf("t%d-%d", caller, i)
				m := download(server.URL, folder+"/"+id)
				m.Id = id
				if _, err := e.Create(ctx, m, false); err != nil {
					if client.CodeOf(err) != client.CodeUnreachable {
						t.Errorf("Create(%s) during Close: %v, want nil or %s", id, err, client.CodeUnreachable)
					}
					return
				}
				created.Store(id, true)
				if i == 2 {
					calls.Go(func() { e.Close() })
				}
			}
		})
	}
	calls.Wait()
	next := open(t, folder)
	for id := range created.Range {
		if _, err := next.Get(ctx, id.(string)); err != nil {
			t.Error(err)
		}
	}
}

func TestHostKeepsItsSignalsAndOutput(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	for _, sig := range []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM} {
		if signal.Ignored(sig) {
			continue // the host would inherit that, as under nohup
		}
		folder := t.TempDir()
		h := startHost(t, folder)
		if _, err := must(h.client.Download(t.Context(), download(server.URL, folder))).Wait(t.Context(), nil); client.CodeOf(err) != "http.status" {
			t.Errorf("a missing file: %v", err)
		}
		h.Process.Signal(sig)
		hung := time.AfterFunc(time.Minute, func() { h.Process.Kill() })
		output := must(io.ReadAll(h.output))
		hung.Stop()
		err := h.Wait()
		if h.ProcessState.Sys().(syscall.WaitStatus).Signal() != sig || len(output) > 0 {
			t.Errorf("after %v the host has ended with %v, and printed %q", sig, err, output)
		}
	}
}

func TestHostKeepsCrashesAndSystemd(t *testing.T) {
	folder := t.TempDir()
	manager := must(net.ListenPacket("unixgram", folder+"/n"))
	defer manager.Close()
	h := startHost(t, folder, "NOTIFY_SOCKET="+folder+"/n")
	h.stdin.Close()
	output := must(io.ReadAll(h.output))
	for _, report := range [][]byte{output, must(os.ReadFile(folder + "/crash"))} {
		if !bytes.HasPrefix(report, []byte("panic: of the host")) {
			t.Errorf("the report of the crash is %q", report)
		}
	}
	must(manager.WriteTo([]byte("end"), manager.LocalAddr()))
	first := make([]byte, 100)
	if n, _, err := manager.ReadFrom(first); string(first[:n]) != "end" {
		t.Errorf("the service manager has received %q, %v", first[:n], err)
	}
}
