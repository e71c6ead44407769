//go:build integration

package systemtest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestSecretsLeaveTheProcessList(t *testing.T) {
	pid := make(chan int, 1)
	web := site(t, func(_ http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		if got := password + r.URL.RawQuery + r.Header.Get("X-Key"); got != "sesame1sesame2sesame3" {
			t.Errorf("the request has the secrets %q", got)
		}
		id := <-pid
		pid <- id
		shown, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", id))
		if err != nil || strings.Contains(string(shown), "sesame") || !strings.Contains(string(shown), r.Host+"/f") {
			t.Errorf("the process list shows %q (%v)", shown, err)
		}
	})
	cmd := exec.CommandContext(t.Context(), "godwit", "get", web+"/f?sesame2", "-u", "bob:sesame1", "--header=X-Key: sesame3")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pid <- cmd.Process.Pid
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}
