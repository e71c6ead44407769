//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/rand"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
)

// readHook is an empty reader that calls a function when it is read.
type readHook func()

func (f readHook) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestCommandThatLosesAccess(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	tokenFile := func(token string) string {
		name := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(name, []byte(token), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	rootToken := tokenFile(rand.Text() + rand.Text())
	server := serveHere(t, root, "--api-token-file", rootToken)
	godwit := func(token string, stdin io.Reader, line string) (code int, stdout, stderr string) {
		var out, errs bytes.Buffer
		code = run(t.Context(), append(strings.Fields(line), "--server", server, "--api-token-file", token), stdin, &out, &errs)
		return code, out.String(), errs.String()
	}
	for _, tc := range []struct{ name, line, want string }{
		{"get", "get URL/a DIR/a --id a", "The transfer continues on the server. To follow it with a valid token: godwit transfer watch a --server"},
		{"list", "get URL/b URL/c -P DIR", "The job continues on the server. To follow it with a valid token: godwit get "},
		{"sync", "sync URL/d/ DIR/d", "The sync continues on the server. To follow it with a valid token: godwit sync watch "},
		{"put", "put - URL/e", "revoked"},
	} {
		_, secret, _ := godwit(rootToken, nil, "token create "+tc.name+" --role writer")
		revoke := sync.OnceFunc(func() { godwit(rootToken, nil, "token revoke "+tc.name) })
		finished := make(chan struct{})
		origin := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			revoke()
			<-finished
		}))
		t.Cleanup(origin.Close)
		stdin := io.MultiReader(io.LimitReader(rand.Reader, 32<<20), readHook(revoke), iotest.OneByteReader(rand.Reader))
		line := strings.NewReplacer("URL", origin.URL, "DIR", root).Replace(tc.line)
		code, _, stderr := godwit(tokenFile(strings.Fields(secret)[0]), stdin, line+" -q")
		close(finished)
		if code != 3 || !strings.Contains(stderr, tc.want) {
			t.Errorf("%s: exit code %d, want 3 and %q:\n%s", tc.line, code, tc.want, stderr)
		}
	}
}
