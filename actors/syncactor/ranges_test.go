package syncactor_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"sort"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	pageKeys = 1000
	pageTime = 100 * time.Millisecond
)

// equalBuckets is a server whose buckets all have the same numbered keys. It serves only listings.
type equalBuckets struct {
	*s3.Backend
	size int
	// name returns the key with a number.
	name func(int) string
	// extraRequests counts the requests that a serial listing does not need.
	extraRequests atomic.Int32
	// pages counts the pages that were served. All but the first are refused until busyUntil.
	pages     atomic.Int32
	busyUntil time.Time
}

func (*equalBuckets) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, errors.New("unexpected request")
}

func (b *equalBuckets) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return objstore.Keys(b.keys).List(ctx, at, opts)
}

func (b *equalBuckets) keys(ctx context.Context, q objstore.KeyQuery) iter.Seq2[objstore.Key, error] {
	return func(yield func(objstore.Key, error) bool) {
		if q.Ahead || q.Delimiter != "" {
			b.extraRequests.Add(1)
		}
		first := sort.Search(b.size, func(i int) bool { return b.name(i) > q.After })
		if q.Ahead { // as on S3
			time.Sleep(pageTime)
			first++
		}
		for i := first; i < b.size; i++ {
			if (i-first)%pageKeys == 0 {
				if err := q.RequestPage(ctx, i > first, func() error { return b.servePage(i) }); err != nil {
					yield(objstore.Key{}, err)
					return
				}
			}
			key := objstore.Key{Name: b.name(i), Size: 3, ModTime: time.Unix(1e8, 0), ETag: "900150983cd24fb0d6963f7d28e17f72"}
			if !yield(key, nil) {
				return
			}
		}
	}
}

func (b *equalBuckets) servePage(first int) error {
	time.Sleep(pageTime)
	if first > 0 && time.Now().Before(b.busyUntil) {
		return errcode.Errorf(errcode.StoreUnavailable, "slow down")
	}
	b.pages.Add(1)
	return nil
}

func flatName(i int) string { return fmt.Sprintf("%07d", i) }

// useBuckets makes two of the buckets the ends of the sync.
func (f *fixture) useBuckets(b *equalBuckets) {
	var err error
	b.Backend, err = s3.New(s3.Config{
		Endpoint:      "http://127.0.0.1",
		Region:        "us-east-1",
		Keys:          s3.Keys{ID: "id", Secret: "secret"},
		Pool:          backend.NewBufferPool(64 << 20),
		WrapTransport: func(http.RoundTripper) http.RoundTripper { return b },
	})
	if err != nil {
		f.Fatal(err)
	}
	f.backends.Register(func(backend.Location, backend.Guard) (backend.Backend, error) { return b, nil }, "s3")
	f.settings.Template.Source = place.EndAt("s3://source/")
	f.settings.Template.Destination = place.EndAt("s3://destination/")
}

func TestUnchangedBucketsAreListedInRanges(t *testing.T) {
	speedtest.Slow(t)
	syncUnchangedKeys(t, 50_000, 3*time.Second)
}

func TestMillionUnchangedKeys_Long(t *testing.T) {
	speedtest.Long(t)
	syncUnchangedKeys(t, 1_000_000, 15*time.Second)
}

// The keys are in no folders, so only the index can divide them.
func syncUnchangedKeys(t *testing.T, keys int, within time.Duration) {
	inBubble(t, func(f *fixture) {
		f.useBuckets(&equalBuckets{size: keys, name: flatName})
		f.start()
		f.runSync(syncs.StatusSucceeded)
		run := f.runSync(syncs.StatusSucceeded)
		took := run.Finished.Sub(run.Started)
		f.Logf("the second run took %v", took)
		if got := run.Counts.Done[plan.Unchanged].Files; got != int64(keys) || took > within {
			f.Errorf("got %d unchanged keys in %v, want %d in at most %v", got, took, keys, within)
		}
	})
}

func TestIdleInboxIsListedWithoutRanges(t *testing.T) {
	speedtest.Slow(t)
	inBubble(t, func(f *fixture) {
		b := &equalBuckets{size: 12_000, name: func(i int) string { return fmt.Sprintf("%02d/%05d.old", i/1000, i) }}
		f.useBuckets(b)
		f.settings.Delete = ""
		f.settings.RemoveSource = true
		f.settings.Filter.Exclude = []string{"*.old"}
		f.start()
		f.runSync(syncs.StatusSucceeded)
		if got := b.extraRequests.Load(); got != 0 {
			f.Errorf("got %d requests for ranges and folders, want none", got)
		}
	})
}

func TestThrottledListingKeepsItsPosition(t *testing.T) {
	inBubble(t, func(f *fixture) {
		b := &equalBuckets{size: pageKeys + 1, name: flatName, busyUntil: time.Now().Add(10 * time.Second)}
		f.useBuckets(b)
		f.settings.Template.Retries = 100
		f.start()
		f.mustSync(f.startSync())
		time.Sleep(5 * time.Second)
		if got := f.mustSync(f.syncs.Get(f.Context(), "s")).Last().Reason; !strings.Contains(got, "slow down") {
			f.Errorf("got the reason %q, want that of the server", got)
		}
		f.awaitRun(syncs.StatusSucceeded)
		if got := b.pages.Load(); got != 4 {
			f.Errorf("got %d pages, want two of each bucket", got)
		}
	})
}

func TestListingGetsItsRetriesOnce(t *testing.T) {
	inBubble(t, func(f *fixture) {
		b := &equalBuckets{size: pageKeys + 1, name: flatName, busyUntil: time.Now().Add(time.Hour)}
		f.useBuckets(b)
		f.start()
		f.runSync(syncs.StatusFailed)
		if got := b.pages.Load(); got > 2 {
			f.Errorf("got %d pages, want at most the first of each bucket", got)
		}
	})
}
