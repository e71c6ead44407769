//go:build integration

package deploy_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"godwit/internal/cloudtest"
)

// TestInstalled downloads a file in an empty folder, with a program that was
// installed as users do it.
func TestInstalled(t *testing.T) {
	command := strings.Fields(os.Getenv("GODWIT_INSTALLED"))
	if len(command) == 0 {
		t.Skip("only for an installed program: GODWIT_INSTALLED=/usr/bin/godwit")
	}
	content := bytes.Repeat([]byte("godwit"), 1<<20)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
	}))
	defer server.Close()
	args := append(command[1:], "get", server.URL+"/file", "--checksum", fmt.Sprintf("sha256:%x", sha256.Sum256(content)))
	cmd := exec.CommandContext(t.Context(), command[0], args...)
	cmd.Dir = t.TempDir()
	cmd.Env = cloudtest.Environ(nil, "HOME="+cmd.Dir, "PATH="+os.Getenv("PATH"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%s: %v, want exit code 0\n%s", cmd, err, out)
	}
}
