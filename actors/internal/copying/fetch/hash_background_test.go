package fetch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/actorstest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
)

// slowDisk counts the calls of ReadBack, and delays them or makes them fail.
type slowDisk struct {
	backend.PartWriter
	delay time.Duration
	err   error
	reads atomic.Int64
}

func (d *slowDisk) ReadBack(ctx context.Context, up backend.Upload, size int64) (io.ReadCloser, error) {
	d.reads.Add(1)
	time.Sleep(d.delay) // virtual time
	if d.err != nil {
		return nil, d.err
	}
	return d.PartWriter.ReadBack(ctx, up, size)
}

// newHashRig returns a download of 128 MiB with a SHA-256, whose connections carry 4 MiB/s each.
func newHashRig(t *testing.T) (*rig, *slowDisk) {
	r := newRigSize(t, 128<<20, false)
	r.cfg.Gen.Plan.PartSize = 1 << 20
	r.cfg.Digests = []string{"sha256"}
	r.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 4 << 20} }
	disk := &slowDisk{PartWriter: r.objects}
	r.store = disk
	return r, disk
}

// unhashed returns how many bytes the last reported hash state does not cover. It also checks that hashing those bytes
// yields the digest of the content.
func unhashed(t *testing.T, r *rig) int64 {
	t.Helper()
	gen := r.cfg.Gen
	for _, ev := range r.take() {
		if stored, ok := ev.(transfer.PartStored); ok && stored.HashedBytes > gen.HashedBytes {
			gen.Hashed = stored.Hashed
			gen.HashedBytes = stored.HashedBytes
		}
	}
	hasher := NewHasher(r.cfg.Digests, &gen)
	if err := hasher.Extend(t.Context(), r.objects, gen.Upload, gen.Plan.Size); err != nil {
		t.Fatal(err)
	}
	want := sha256.New()
	if _, err := io.Copy(want, r.source.Content().Reader(0)); err != nil {
		t.Fatal(err)
	}
	if got := hasher.Sum(); got != hex.EncodeToString(want.Sum(nil)) {
		t.Errorf("SHA-256 = %s, want %x", got, want.Sum(nil))
	}
	return gen.Plan.Size - gen.HashedBytes
}

func timeFetch(r *rig) time.Duration {
	start := time.Now()
	r.fetch()
	return time.Since(start)
}

func TestHashKeepsUpWithParallelConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newHashRig(t)
		r.fetch()
		if _, most := r.source.Active(); most < 8 {
			t.Errorf("used %d connections, want at least 8", most)
		}
		if n := unhashed(t, r); n > minHashLag {
			t.Errorf("%d MiB were left to hash after the last part", n>>20)
		}
		if n := len(r.source.Requests()); n > 100 {
			t.Errorf("sent %d requests for 128 parts", n)
		}
	})
}

func TestSlowHashThrottlesDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, disk := newHashRig(t)
		disk.delay = time.Second
		r.fetch()
		if n := unhashed(t, r); n > 2*minHashLag {
			t.Errorf("%d MiB were left to hash after the last part", n>>20)
		}
	})
}

func TestSlowPartDoesNotStallHashedDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const firstPartTime = 16 * time.Second
		r, _ := newHashRig(t)
		r.cfg.Connections = 8
		r.source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if req.Offset == 0 {
				return actorstest.Answer{Rate: 64 << 10}
			}
			return actorstest.Answer{Rate: 4 << 20}
		}
		if took := timeFetch(r); took > firstPartTime+time.Second {
			t.Errorf("download took %v, but its slow part needs only %v", took, firstPartTime)
		}
		unhashed(t, r)
	})
}

func TestDownloadContinuesAfterHashReadError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, disk := newHashRig(t)
		disk.err = storage.ErrUnavailable
		r.fetch()
		unhashed(t, r)
		if n := disk.reads.Load(); n != 1 {
			t.Errorf("read back %d times, want 1", n)
		}
	})
}

func TestHashCatchesUpAfterResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newHashRig(t)
		var parts int
		r.cfg.Report = func(ev transfer.Event) {
			if _, ok := ev.(transfer.PartStored); ok {
				parts++
			}
			if parts == 80 {
				r.run.Stop()
			}
		}
		r.fetch()
		r.again()
		if stored := r.cfg.Gen.Ledger.Bytes(); stored < 64<<20 || stored > 112<<20 {
			t.Fatalf("first attempt stored %d MiB", stored>>20)
		}
		r.cfg.Report = r.report
		r.fetch()
		if n := unhashed(t, r); n > minHashLag {
			t.Errorf("%d MiB were left to hash after the last part", n>>20)
		}
	})
}
