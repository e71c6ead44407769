package filework

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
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
		{"ftp://large.test/", "s3://lake/"}:  96,
		{"ftp://other.test/", "s3://lake/"}:  8,
		{"sftp://large.test/", "s3://lake/"}: 8,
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
				it.AwaitDisk(ctx)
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

func TestDownloadsShareConnectionsBySize(t *testing.T) {
	for spareWaiters.TryAcquire(1) {
		defer spareWaiters.Release(1)
	}
	for name, c := range map[string]struct {
		size             int64
		mailbox          bool
		reading, writing int32
	}{
		"tiny":    {size: 100, reading: 64, writing: 8},
		"64 KiB":  {size: 64 << 10, reading: 32, writing: 8},
		"256 KiB": {size: 256 << 10, reading: 8, writing: 8},
		"mailbox": {size: 100, mailbox: true, reading: 8, writing: 16},
	} {
		synctest.Test(t, func(t *testing.T) {
			pool := &Pool{Trees: []*filetree.Tree{{Scheme: place.SchemeOf("sftp://host/")}, {Local: struct{ backend.FileSystem }{}}}}
			pool.LoggedIn.Store(true)
			received := make(chan struct{})
			flushed := make(chan struct{})
			defer close(flushed)
			var reading, writing atomic.Int32
			go pool.Run(t.Context(), make([]string, 200), Work{
				Concurrency: 1,
				Done:        func(*Item, *errcode.Error) {},
				Attempt: func(ctx context.Context, it *Item) error {
					if !c.mailbox {
						it.SourceKeepsFiles()
					}
					err := it.Connect(backend.WithSmallFile(ctx, c.size))
					reading.Add(1)
					<-received
					it.AwaitDisk(ctx)
					writing.Add(1)
					<-flushed
					return err
				},
			})
			synctest.Wait()
			if n := reading.Load(); n != c.reading {
				t.Errorf("%s: %d files are read at a time, want %d", name, n, c.reading)
			}
			close(received)
			synctest.Wait()
			if n := writing.Load(); n != c.writing {
				t.Errorf("%s: %d files are written at a time, want %d", name, n, c.writing)
			}
		})
	}
}

func TestConnectionsRaiseOnlyTheDefaultOfFTP(t *testing.T) {
	for _, c := range []struct {
		url               string
		connections, want int
	}{
		{"ftp://host/", 2, 2},
		{"ftp://host/", 16, 16},
		{"ftps://host/", 100, 32},
		{"sftp://host/", 16, 8},
	} {
		tree := &filetree.Tree{Scheme: place.SchemeOf(c.url)}
		tree.Root.Place = place.Of(c.url)
		tree.Root.Connections = c.connections
		pool := &Pool{Trees: []*filetree.Tree{tree}, Connections: c.connections}
		if got := pool.Concurrency(); got != c.want {
			t.Errorf("%s with %d connections: %d files at a time, want %d", c.url, c.connections, got, c.want)
		}
	}
}
