//go:build integration || race

package systemtest

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

func TestNetrcPasswordWaitsForStatus401(t *testing.T) {
	content := strings.Repeat("x", 4<<20) // more than fits into the buffers of a connection
	for _, command := range []string{
		"get http://$HOST/f out",
		"get http://$HOST/moved out",
		"get http://bob@$HOST/f out",
		"get http://$HOST/f out --data-raw a=b",
		"get -i list out/",
		"sync http://$HOST/ out",
		"sync create a http://$HOST/ out\nsync run a",
		"get http://$HOST/f out --no-start --id a\ntransfer start a",
		"put in http://$HOST/f",
		"put - http://$HOST/f",
		"put --form a=@in http://$HOST/f",
	} {
		t.Run(command, func(t *testing.T) {
			for _, asks := range []bool{false, true} {
				var challenges, logins atomic.Int32
				web := site(t, func(w http.ResponseWriter, r *http.Request) {
					_, password, _ := r.BasicAuth()
					switch {
					case password == "sesame" && challenges.Load() == 0:
						t.Errorf("%s %s has the password, which the server did not ask for", r.Method, r.URL)
					case password == "sesame":
						logins.Add(1)
					case asks:
						challenges.Add(1)
						w.WriteHeader(http.StatusUnauthorized)
						return
					}
					body, _ := io.ReadAll(r.Body)
					switch {
					case r.Method == http.MethodPut && string(body) != content:
						t.Errorf("the upload has %d bytes", len(body))
					case r.URL.Path == "/moved":
						http.Redirect(w, r, "/f", http.StatusFound)
					case r.URL.Path == "/":
						_, _ = io.WriteString(w, `<html><title>Index of /</title><a href="f">f</a></html>`)
					case r.Method == http.MethodHead && strings.HasPrefix(command, "put"):
						w.WriteHeader(http.StatusNotFound)
					}
				})
				mustWrite(t, "netrc", "machine 127.0.0.1 login bob password sesame")
				mustWrite(t, "list", web+"/a\n"+web+"/b\n")
				mustWrite(t, "in", content)
				for line := range strings.Lines(strings.ReplaceAll(command, "$HOST", strings.TrimPrefix(web, "http://"))) {
					var out lockedBuffer
					if code := run(t.Context(), strings.Fields(line), strings.NewReader(content), &out, &out); code != 0 {
						t.Fatalf("%s: exit code %d\n%s", line, code, out.String())
					}
				}
				if asks && logins.Load() == 0 {
					t.Error("the password was not sent after status 401")
				}
			}
		})
	}
}
