package session

import (
	"context"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node"
)

// trigger is an empty reader that calls a function.
type trigger func()

func (f trigger) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

// triggerAfter calls do when n bytes of r have been read.
func triggerAfter(r io.Reader, n int64, do func()) io.Reader {
	return io.MultiReader(io.LimitReader(r, n), trigger(do), r)
}

// interruptedNode calls do after the first MiB of each request.
type interruptedNode struct {
	*embeddedNode
	do func()
}

func (n interruptedNode) Do(r *http.Request) (*http.Response, error) {
	r.Body = struct {
		io.Reader
		io.Closer
	}{triggerAfter(r.Body, 1<<20, n.do), r.Body}
	return n.embeddedNode.Do(r)
}

func TestSpoolOutlastsTheCommandThatRunsTheNode(t *testing.T) {
	speedtest.Full(t)
	content := strings.Repeat("0123456789", 400_000)
	for _, moment := range []string{"reading", "sending"} {
		t.Run(moment, func(t *testing.T) {
			t.Parallel()
			s, endHost := guestSession(t)
			var input io.Reader = strings.NewReader(content)
			if moment == "reading" {
				input = triggerAfter(input, 1<<20, endHost)
			}
			url, size, err := s.Spool(t.Context(), input)
			if err != nil {
				t.Fatal(err)
			}
			stored, err := os.ReadFile(strings.TrimPrefix(url, "file://"))
			if string(stored) != content || size != int64(len(content)) || !s.Hosting() {
				t.Errorf("%d of %d bytes are stored, hosting is %t: %v", len(stored), size, s.Hosting(), err)
			}
		})
	}
}

// guestSession returns a session on the node of another command, which ends with endHost or during a long request.
func guestSession(t *testing.T) (_ *Session, endHost func()) {
	t.Helper()
	m := &embeddedNode{dataDir: speedtest.MemoryDir(t)}
	m.join = func(ctx context.Context) (attachment, error) {
		return node.Attach(ctx, node.EmbedConfig{DataDir: m.dataDir})
	}
	host, err := m.join(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	endHost = sync.OnceFunc(func() { _ = host.Close(context.Background()) })
	t.Cleanup(endHost)
	if _, err := m.current(t.Context()); err != nil {
		t.Fatal(err)
	}
	c, err := client.New(client.Config{Servers: []string{node.AttachedURL}, HTTPClient: interruptedNode{m, endHost}})
	if err != nil {
		t.Fatal(err)
	}
	s := &Session{Client: c, node: m}
	t.Cleanup(func() { _ = s.leave() })
	return s, endHost
}
