package webhook

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// docs/tasks.md links to this file as the example of a receiver.

// receive returns a webhook handler. It calls handle for each verified message.
// A message can arrive twice, so handle should skip the ids that it has handled successfully.
func receive(secret string, handle func(id string, event []byte) error) (http.Handler, error) {
	hook, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		return nil, err
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The signature covers the raw body, so verify it before decoding.
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 16<<20))
		if err != nil {
			http.Error(w, "too large", http.StatusRequestEntityTooLarge)
			return
		}
		// Verify compares in constant time and rejects messages older than 5 minutes.
		if err := hook.Verify(body, r.Header); err != nil {
			http.Error(w, "not signed with our secret, or too old", http.StatusUnauthorized)
			return
		}
		if err := handle(r.Header.Get("webhook-id"), body); err != nil {
			http.Error(w, "try again later", http.StatusServiceUnavailable)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}), nil
}

func TestSampleReceiver(t *testing.T) {
	seen := map[string]bool{}
	handled := 0
	h, err := receive(goodSecret, func(id string, _ []byte) error {
		if !seen[id] {
			handled++
			seen[id] = true
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	for _, tt := range []struct {
		name    string
		at      time.Time
		secret  string
		tamper  bool
		status  int
		handled int
	}{
		{"as sent", now, goodSecret, false, 204, 1},
		{"sent twice", now, goodSecret, false, 204, 1},
		{"tampered with", now, goodSecret, true, 401, 1},
		{"recorded", now.Add(-6 * time.Minute), goodSecret, false, 401, 1},
		{"from the future", now.Add(6 * time.Minute), goodSecret, false, 401, 1},
		{"signed by another", now, "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA", false, 401, 1},
		{"not signed", now, "", false, 401, 1},
	} {
		body := []byte(`{"id":"t1"}`)
		r := httptest.NewRequest(http.MethodPost, "/", nil)
		if err := sign(r.Header, tt.secret, "t1", body, tt.at); err != nil {
			t.Fatal(err)
		}
		if tt.tamper {
			body = bytes.Replace(body, []byte("t1"), []byte("t2"), 1)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != tt.status || handled != tt.handled {
			t.Errorf("%s: %d, handled %d", tt.name, w.Code, handled)
		}
	}
}
