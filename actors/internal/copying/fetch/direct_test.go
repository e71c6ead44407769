package fetch

import (
	"bytes"
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// hidden returns a rig whose store cannot be read back.
func hidden(t testing.TB, parts int) *rig {
	r := newRig(t, parts, true)
	r.cfg.Readers = &Readers{}
	r.cfg.ID = "a"
	r.cfg.Serving = func() {}
	r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: latency, Rate: testRate} }
	return r
}

// readDirect reads as a reader does and checks the bytes. It returns the time to the first byte.
func (r *rig) readDirect(t *testing.T, offset, size int64) (first time.Duration) {
	t.Helper()
	began := time.Now()
	var got []byte
	for int64(len(got)) < size {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		data, gen := r.cfg.Readers.ReadDirect(ctx, "a", ReadRequest{Reader: "r", Offset: offset + int64(len(got)), Ahead: int64(len(got))})
		cancel()
		if gen == nil {
			t.Fatal("nobody fetches")
		}
		if first == 0 && len(data) > 0 {
			first = time.Since(began)
		}
		got = append(got, data...)
	}
	want := make([]byte, len(got))
	if _, err := io.ReadFull(r.source.Content().Reader(offset), want); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("other bytes from %d on: %v", offset, err)
	}
	return first
}

// TestReadDirect seeks in a download whose store cannot be read. After each seek, the first byte
// must arrive as fast as it would from the origin. The readers' requests may slow the download, but
// must not affect it otherwise.
func TestReadDirect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := hidden(t, 800)
		ended := make(chan struct{})
		go func() { defer close(ended); r.fetch() }()
		<-time.After(time.Second)
		for i := range int64(10) {
			if first := r.readDirect(t, (700-70*i)*partSize+i, 3*partSize); first > latency*13/10 {
				t.Errorf("the first byte took %v", first)
			}
			r.cfg.Readers.Leave("a", "r")
			synctest.Wait()
		}
		<-ended
		if twice := r.source.Served() - r.cfg.Gen.Plan.Size; twice < 30*partSize || twice > 60*partSize {
			t.Errorf("%d bytes were fetched twice for 10 readers of %d", twice, 3*partSize)
		}
		if err := r.stored(); err != nil {
			t.Fatal(err)
		}
	})
}

// TestDirectReaderLeaves checks that a reader's request ends immediately when the reader leaves,
// and after a timeout when the reader goes silent.
func TestDirectReaderLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := hidden(t, 4000)
		r.cfg.Connections = 1
		go r.fetch()
		<-time.After(time.Second)
		for _, leave := range []func(){func() { r.cfg.Readers.Leave("a", "r") }, func() { <-time.After(11 * time.Second) }} {
			r.readDirect(t, 3000*partSize, 10)
			if now, _ := r.source.Active(); now != 2 {
				t.Errorf("%d connections while somebody reads", now)
			}
			leave()
			synctest.Wait()
			if now, _ := r.source.Active(); now != 1 {
				t.Errorf("%d connections when nobody reads", now)
			}
		}
		r.run.Stop()
		r.run.Wait()
	})
}

// TestReadDirectFails has the origin refuse readers, and then abort its responses. The readers
// resume as soon as the origin serves them again.
func TestReadDirectFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := hidden(t, 800)
		r.cfg.Connections = 1
		r.source.Script = func(n int, _ backend.Request) actorstest.Answer {
			a := actorstest.Answer{Delay: latency, Rate: testRate}
			switch n {
			case 2:
				a.Err = &errcode.Error{Code: errcode.Status, Status: 429, RetryAfter: 5 * time.Second}
			case 3:
				a.Cut = partSize
			}
			return a
		}
		go r.fetch()
		<-time.After(time.Second)
		began := time.Now()
		r.readDirect(t, 700*partSize, 2*partSize)
		if time.Since(began) < 5*time.Second || time.Since(began) > 9*time.Second {
			t.Errorf("it took %v", time.Since(began))
		}
		r.run.Stop()
		r.run.Wait()
	})
}

// TestReadDirectChanged replaces the content while a connection still delivers the old version. The
// reader detects the change, and the download soon stops fetching the unreadable version.
func TestReadDirectChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := hidden(t, 800)
		r.cfg.Connections = 1
		go r.fetch()
		<-time.After(time.Second)
		r.source.Change()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if data, _ := r.cfg.Readers.ReadDirect(ctx, "a", ReadRequest{Reader: "r", Offset: 700 * partSize}); len(data) > 0 {
			t.Errorf("%d bytes came", len(data))
		}
		var failed transfer.FetchFailed
		for _, ev := range r.take() {
			if ev, ok := ev.(transfer.FetchFailed); ok {
				failed = ev
			}
		}
		if failed.Err == nil || failed.Err.Code != errcode.SourceChanged {
			t.Errorf("reported %v", failed.Err)
		}
		r.run.Stop()
		r.run.Wait()
	})
}
