package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"sync/atomic"

	"github.com/rogpeppe/go-internal/testscript"
)

type sinkKey struct{}

// sink is a web server that accepts uploads: $SINK is its address, and the bodies are stored under
// received/ in the script's folder, by the URL's path.
type sink struct {
	folder string
	status atomic.Int64
}

func startSink(env *testscript.Env) {
	s := &sink{folder: filepath.Join(env.WorkDir, "received")}
	server := httptest.NewServer(s)
	env.Defer(server.Close)
	env.Values[sinkKey{}] = s
	env.Setenv("SINK", server.URL)
}

// ServeHTTP stores the body of a request, if it has one, and responds with its size. It serves what it has
// stored, except below /hidden/.
func (s *sink) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	file := filepath.Join(s.folder, path.Clean("/"+r.URL.Path))
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	switch {
	case r.Method == http.MethodOptions:
		return
	case reads && path.Dir(r.URL.Path) == "/hidden":
		w.WriteHeader(http.StatusMethodNotAllowed)
		return
	case reads:
		http.ServeFile(w, r, file)
		return
	}
	body, err := io.ReadAll(r.Body)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(file), 0o700)
	}
	if err == nil {
		err = os.WriteFile(file, body, 0o600)
	}
	status := int(s.status.Load())
	switch {
	case status == cut:
		panic(http.ErrAbortHandler)
	case err != nil:
		status = http.StatusInternalServerError
	case status == 0:
		status = http.StatusCreated
	}
	w.WriteHeader(status)
	fmt.Fprintf(w, "%s with %d bytes, %s, key %q\n", r.Method, len(body), r.Header.Get("Content-Type"), r.Header.Get("Idempotency-Key"))
}

// cut is a pseudo status that closes the connection after the body.
const cut = 1

// commandSink sets the status of the sink's responses: sink status N. 0 means 201, and 1 means no
// response.
func commandSink(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 || args[0] != "status" {
		ts.Fatalf("usage: sink status N")
	}
	n, err := strconv.ParseInt(args[1], 10, 64)
	ts.Check(err)
	ts.Value(sinkKey{}).(*sink).status.Store(n)
}
