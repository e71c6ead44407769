package main

import (
	"context"
	"os"
	"path/filepath"
)

// site is a benchmark's source or destination: a folder, usually behind a server.
type site struct {
	// folder is the local path of the files, or "" if the server discards them.
	folder string
	// url is the site's URL, or its path if it has no server. It ends in a slash.
	url string
	// rclone and rsync are the equivalents of url in those programs' syntax.
	rclone, rsync string
	// flags maps each program to the options that it needs to reach the site.
	flags map[string][]string
	// env holds the environment variables that programs need to reach the site.
	env []string
	// relay adds latency in front of a distant server, and is otherwise nil.
	relay *relay
	// plainURL is the HTTP URL of an S3 site. accessLog is the path of the server's access log, if any, which has one
	// line per request.
	plainURL, accessLog string
	// mirrors holds the URLs of other servers with the same files.
	mirrors []string
	// rewind, if not nil, is called before each run, so that every tool meets the same faults.
	rewind func()
	// startsFull gives a destination a copy of the source before each run.
	startsFull bool
	// verify, if not nil, replaces the default check that folder is a copy of the source.
	verify func(ctx context.Context, source tree) error
	// await, if not nil, blocks until the result is complete. The measurement stops when it returns nil.
	await func(ctx context.Context, source tree) error
	// list holds the URLs and paths to put in the tools' input files. It is set only if the files are not all under
	// url.
	list []listEntry
}

// opener creates a site for a folder. Any servers that it starts are stopped when the stage is closed.
type opener func(ctx context.Context, s *stage, folder string) (*site, error)

// local returns a site for a local folder.
func local(_ context.Context, _ *stage, folder string) (*site, error) {
	return localSite(folder), nil
}

func localSite(folder string) *site {
	path := folder + "/"
	return &site{folder: folder, url: path, rclone: path, rsync: path}
}

// listing returns a destination for tools that write a listing of the source to a file.
func listing(_ context.Context, _ *stage, folder string) (*site, error) {
	s := localSite(folder)
	s.verify = func(_ context.Context, source tree) error {
		text, err := os.ReadFile(filepath.Join(folder, fileName))
		if err != nil {
			return err
		}
		return source.checkListing(string(text))
	}
	return s, nil
}

// clear removes the results of earlier runs.
func (s *site) clear() error {
	if s.folder == "" {
		return nil
	}
	return makeEmpty(s.folder)
}

// check returns an error unless the site holds the expected result.
func (s *site) check(ctx context.Context, source tree) error {
	if s.verify != nil {
		return s.verify(ctx, source)
	}
	return source.checkCopy(s.folder)
}
