//go:build integration || race

package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/node/nodetest"
	"godwit/transfer/errcode"
)

// uploadSite stores the last PUT, except that it refuses the content "refused". Below /tus it offers tus.
type uploadSite struct {
	*badNode
	url    string
	mu     sync.Mutex
	stored string
	// away makes every request fail, as those below /busy do.
	away atomic.Bool
	// slowness is how long the site takes to store the content "slow", even if the client has gone.
	slowness time.Duration
}

func startUploadSite(t *testing.T) *uploadSite {
	s := &uploadSite{badNode: startBad(t, nil)}
	s.url = nodetest.StartServer(t, s).URL
	return s
}

func (s *uploadSite) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	switch {
	case s.away.Load(), strings.HasPrefix(r.URL.Path, "/busy"):
		w.WriteHeader(http.StatusServiceUnavailable)
	case strings.HasPrefix(r.URL.Path, "/tus"):
		w.Header().Set("Tus-Version", "1.0.0")
		w.Header().Set("Tus-Extension", "creation")
	case string(body) == "refused":
		w.WriteHeader(http.StatusBadRequest)
	case r.Method == http.MethodPut:
		if string(body) == "slow" {
			time.Sleep(s.slowness)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.stored = string(body)
	}
}

// upload returns the request for an upload whose content is its id. An address that begins with a slash is on the site.
func (s *uploadSite) upload(id, address, fields string) string {
	file := filepath.Join(s.root, id)
	if err := os.WriteFile(file, []byte(id), 0o600); err != nil {
		s.t.Fatal(err)
	}
	if strings.HasPrefix(address, "/") {
		address = s.url + address
	}
	return fmt.Sprintf(`{"transfer": {"id": %q, "source": {"url": %q}, "destination": {"url": %q}%s}}`, id, "file://"+file, address, fields)
}

const startsLater = `, "startTime": "2999-01-01T00:00:00Z"`

type uploadEnd struct{ address, fields string }

func wantSecondUploads(t *testing.T, code errcode.Code, pairs [][2]uploadEnd) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := startUploadSite(t)
		for i, pair := range pairs {
			first := fmt.Sprint("first", i)
			second := fmt.Sprint("second", i)
			s.want("", createTransfer, s.upload(first, pair[0].address, pair[0].fields+startsLater))
			s.want(code, createTransfer, s.upload(second, pair[1].address, pair[1].fields+startsLater))
			if got := s.want("", "TransferService/GetTransfer", fmt.Sprintf(`{"id": %q}`, first)); got.field("finishTime") != nil {
				t.Errorf("the first upload to %s has ended: %s", pair[0].address, got.body)
			}
		}
	})
}

func uploadOption(name, value string) string { return fmt.Sprintf(`, "upload": {%q: %q}`, name, value) }

func TestUploadClaimsItsFile(t *testing.T) {
	wantSecondUploads(t, errcode.DestBusy, [][2]uploadEnd{
		{{"/a", ""}, {"/a", ""}},
		{{"/b", uploadOption("protocol", "put")}, {"/b", uploadOption("protocol", "content-range")}},
		{{"/in/", uploadOption("name", "c d")}, {"/in/c%20d", ""}},
		{{"/d?X-Amz-Date=1&X-Amz-Signature=a", ""}, {"/d?X-Amz-Date=2&X-Amz-Signature=b", ""}},
		{{"/busy", ""}, {"/busy", ""}},
		{{"sftp://127.0.0.1:1/a", ""}, {"sftp://127.0.0.1:1/", uploadOption("name", "a")}},
		{{"ftp://127.0.0.1:1/a", ""}, {"ftp://127.0.0.1:1/a", ""}},
		{{"webdav://127.0.0.1:1/a", ""}, {"webdav://127.0.0.1:1/a", ""}},
	})
}

func TestUploadsShareAnEndpoint(t *testing.T) {
	const login = `, "headers": [{"name": "Authorization", "value": "Basic %s"}]`
	post := uploadOption("protocol", "post")
	wantSecondUploads(t, "", [][2]uploadEnd{
		{{"/tus", ""}, {"/tus", ""}},
		{{"/tus/", uploadOption("name", "a")}, {"/tus/", uploadOption("name", "a")}},
		{{"/busy", uploadOption("protocol", "tus")}, {"/busy", uploadOption("protocol", "tus")}},
		{{"/busy/", ""}, {"/busy/", ""}},
		{{"/form", post}, {"/form", `, "method": "POST"`}},
		{{"/load", post + `, "method": "PUT"`}, {"/load", post + `, "method": "PUT"`}},
		{{"/in/", uploadOption("name", "a")}, {"/in/", uploadOption("name", "b")}},
		{{"/up?token=1", ""}, {"/up?token=2", ""}},
		{{"/k?partNumber=1&X-Amz-Signature=a", ""}, {"/k?partNumber=2&X-Amz-Signature=b", ""}},
		{{"sftp://127.0.0.1:1/a", fmt.Sprintf(login, "YW5uOng=")}, {"sftp://127.0.0.1:1/a", fmt.Sprintf(login, "Ym9iOng=")}},
	})
}

func TestOlderUploadDoesNotReplaceANewerOne(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := startUploadSite(t)
		s.want("", createTransfer, s.upload("refused", "/latest", ""))
		s.awaitTransfer("refused")
		s.want("", "TransferService/RetryTransfer", `{"id": "refused"}`)
		s.awaitTransfer("refused")

		s.want("", createTransfer, s.upload("paused", "/latest", startsLater))
		s.want("", "TransferService/PauseTransfer", `{"id": "paused"}`)
		s.want("", createTransfer, s.upload("newer", "/latest", ""))
		if got := s.awaitTransfer("paused"); got.field("status") != "CANCELED" || !strings.Contains(got.body, "transfer newer needed") {
			t.Errorf("the paused upload is %s, want it canceled with a reason", got.body)
		}
		s.awaitTransfer("newer")
		s.want(errcode.State, "TransferService/RetryTransfer", `{"id": "refused"}`)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.stored != "newer" {
			t.Errorf("the server has %q, want the newer file", s.stored)
		}
	})
}

func TestLaterUploadDisplacesAStalledOne(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		const longRetry = `, "retryFor": "86400s"`
		s := startUploadSite(t)
		s.want("", createTransfer, s.upload("zero", "/latest", ""))
		s.awaitTransfer("zero")
		s.away.Store(true)
		s.want("", createTransfer, s.upload("one", "/latest", longRetry))
		s.want("", createTransfer, s.upload("first", "/maybe-tus", longRetry))
		time.Sleep(5 * time.Second)

		s.want(errcode.DestBusy, createTransfer, s.upload("second", "/maybe-tus", longRetry))
		s.want(errcode.DestBusy, createTransfer, s.upload("planned", "/latest", longRetry+startsLater))
		if got := s.want("", createTransfer, s.upload("two", "/latest", longRetry)); got.field("displaced") != "one" {
			t.Errorf("the response does not name the stalled upload: %s", got.body)
		}
		if got := s.awaitTransfer("one"); got.field("status") != "CANCELED" || !strings.Contains(got.body, "transfer two needed") {
			t.Errorf("the stalled upload is %s, want it canceled with a reason", got.body)
		}
		s.want("", "TransferService/CancelTransfer", `{"id": "first"}`)
		s.away.Store(false)
		s.want("", "TransferService/ResumeTransfer", `{"id": "two"}`)
		s.awaitTransfer("two")
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.stored != "two" {
			t.Errorf("the server has %q, want the last file", s.stored)
		}
	})
}

// startSlowAttempt returns a site that has just received all of the stalled upload "slow" to /latest.
func startSlowAttempt(t *testing.T, slowness time.Duration) *uploadSite {
	s := startUploadSite(t)
	s.slowness = slowness
	s.away.Store(true)
	s.want("", createTransfer, s.upload("slow", "/latest", `, "retryFor": "86400s", "upload": {"protocol": "put"}`))
	time.Sleep(5 * time.Second)
	s.away.Store(false)
	s.want("", "TransferService/ResumeTransfer", `{"id": "slow"}`)
	time.Sleep(100 * time.Millisecond)
	return s
}

func TestLaterUploadWaitsForTheResponseToAStalledOne(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := startSlowAttempt(t, 5*time.Second)
		s.want("", createTransfer, s.upload("later", "/latest", ""))
		s.awaitTransfer("later")
		time.Sleep(s.slowness)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.stored != "later" {
			t.Errorf("the server has %q, want the later file", s.stored)
		}
	})
}

func TestUploadWithoutAResponseIsDisplaced(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := startSlowAttempt(t, 20*time.Second)
		if got := s.want("", createTransfer, s.upload("later", "/latest", "")); got.field("displaced") != "slow" {
			t.Errorf("the response does not name the stalled upload: %s", got.body)
		}
		time.Sleep(s.slowness) // for the end of the handler
	})
}
