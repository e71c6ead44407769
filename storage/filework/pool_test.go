package filework

import (
	"testing"

	"godwit/storage/filetree"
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
