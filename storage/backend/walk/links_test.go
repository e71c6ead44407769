package walk

import (
	"context"
	"fmt"
	"path"
	"strings"
	"testing"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Two folders have two links each to one another. Like some SFTP servers, this one returns a path with its links
// when it is asked for the real one.
func TestLoopOfUnresolvedLinksEnds(t *testing.T) {
	const mostLinks, mostReads = 40, 2000
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	reads := 0
	readDir := func(_ context.Context, dir string, add func(backend.Info) error) error {
		reads++
		if reads > mostReads {
			cancel()
		}
		if strings.Count(dir, "/") > mostLinks {
			return errcode.Errorf(errcode.ListFailed, "too many links")
		}
		for i := range 2 {
			if err := add(backend.Info{Path: fmt.Sprint(strings.Count(dir, "/")%2, "-", i), Link: true}); err != nil {
				return err
			}
		}
		return nil
	}
	links := &Links{
		Stat: func(_ context.Context, name string) (backend.Info, error) {
			if strings.Count(name, "/") >= mostLinks {
				return backend.Info{}, errcode.Errorf(errcode.ListFailed, "too many links")
			}
			return backend.Info{Dir: true}, nil
		},
		RealPath: func(_ context.Context, name string) (string, error) { return path.Join("/top", name), nil },
	}
	var last error
	for _, err := range (Tree{ReadDir: readDir, Links: links}).List(ctx, backend.ListOptions{Recursive: true, FollowLinks: true}) {
		last = err
	}
	if !strings.Contains(fmt.Sprint(last), "appears to be infinite") {
		t.Errorf("after %d folders the listing ends with %v", reads, last)
	}
}
