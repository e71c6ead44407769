package filework

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"godwit/storage/backend"
	"godwit/storage/filetree"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

func TestConcurrencyFollowsTheHosts(t *testing.T) {
	rules, err := hostlimit.NewRules(hostlimit.Limits{}, map[string]hostlimit.Limits{"large.test": {Connections: 96}})
	if err != nil {
		t.Fatal(err)
	}
	for urls, want := range map[[2]string]int{
		{"file:///a/", "file:///b/"}:         32,
		{"file:///a/", "s3://lake/"}:         256,
		{"http://web.test/", "s3://lake/"}:   32,
		{"http://large.test/", "file:///b/"}: 96,
		{"ftp://large.test/", "s3://lake/"}:  3,
	} {
		pool := &Pool{Hosts: rules}
		for _, url := range urls {
			tree := &filetree.Tree{Scheme: place.SchemeOf(url)}
			tree.Root.Place = place.Of(url)
			pool.Trees = append(pool.Trees, tree)
		}
		if got := pool.Concurrency(); got != want {
			t.Errorf("%v: %d files at a time, want %d", urls, got, want)
		}
	}
}

func TestRunUsesAllConnectionsWhileOtherRunsWaitForADisk(t *testing.T) {
	const connections = 256
	for spareWaiters.TryAcquire(1) {
		defer spareWaiters.Release(1)
	}
	synctest.Test(t, func(t *testing.T) {
		pool := &Pool{Trees: []*filetree.Tree{{Scheme: place.SchemeOf("file:///"), Local: struct{ backend.FileSystem }{}}}}
		flushed := make(chan struct{})
		defer close(flushed)
		var open atomic.Int32
		go pool.Run(t.Context(), make([]string, 1000), Work{
			Concurrency: connections,
			Done:        func(*Item, *errcode.Error) {},
			Attempt: func(ctx context.Context, it *Item) error {
				err := it.Connect(ctx)
				it.AwaitDisk()
				open.Add(1)
				<-flushed
				return err
			},
		})
		synctest.Wait()
		if got, want := open.Load(), int32(connections+defaultConcurrency); got != want {
			t.Errorf("%d files are open, want %d", got, want)
		}
	})
}
