package client_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// deadlineRecorder records how long a request may take, and fails it permanently.
type deadlineRecorder struct{ remaining time.Duration }

func (d *deadlineRecorder) Do(r *http.Request) (*http.Response, error) {
	deadline, _ := r.Context().Deadline()
	d.remaining = time.Until(deadline)
	return nil, http.ErrServerClosed
}

func TestLargeRequestsGetALongerTimeout(t *testing.T) {
	for size, want := range map[int]time.Duration{1 << 20: time.Hour, 2 << 20: 10 * time.Hour} {
		recorder := &deadlineRecorder{}
		c, err := client.New(client.Config{Servers: []string{"127.0.0.1:1"}, HTTPClient: recorder, CallTimeout: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.Create(t.Context(), &pb.Transfer{Id: strings.Repeat("x", size)}, true)
		if got := recorder.remaining.Round(time.Hour); got != want {
			t.Errorf("request of %d bytes: timeout %s (%v), want %s", size, got, err, want)
		}
	}
}

func TestReadOutlivesItsToken(t *testing.T) {
	var expired atomic.Bool
	server := serve(t, &fakeServer{read: func(_ context.Context, _ int64, send func([]byte)) error {
		expired.Store(true)
		send([]byte("content"))
		return nil
	}})
	c, err := client.New(client.Config{Servers: []string{server}, TokenFunc: func(context.Context) (string, error) {
		if expired.Load() {
			return "", errors.New("token expired")
		}
		return "token", nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	r := c.Read(t.Context(), "a", 0)
	defer r.Close()
	if got, err := io.ReadAll(r); string(got) != "content" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}
