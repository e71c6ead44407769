package s3

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
)

func TestOnlyObjectsWaitAtTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const host = "s3://bucket"
		gates := hostgate.New()
		gates.SetShare(host, hostgate.Share{})
		time.AfterFunc(time.Hour, func() { gates.ClearShare(host) })
		ctx := gates.Context(t.Context(), hostgate.Call{Host: host})
		cfg := Config{Endpoint: "http://127.0.0.1", Bucket: "bucket", Keys: Keys{ID: "id", Secret: "secret"}}
		cfg.Pool = backend.NewBufferPool(1 << 20)
		cfg.dial = func(context.Context, string) (net.Conn, error) {
			near, far := net.Pipe()
			go listAfter(far, 0)
			return near, nil
		}
		records, err := OpenRecords(cfg)
		if err != nil {
			t.Fatal(err)
		}
		objects, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}

		began := time.Now()
		if _, err := records.List(ctx, "", "", 1); err != nil || time.Since(began) > 0 {
			t.Errorf("the state store has returned %v after %v, want success at once", err, time.Since(began))
		}
		for _, err := range objects.keys(ctx, keyQuery{Bucket: "bucket"}) {
			t.Errorf("got %v, want no timeout at the gate", err)
		}
		if took := time.Since(began); took != time.Hour {
			t.Errorf("the objects were listed after %v, want 1h", took)
		}
	})
}
