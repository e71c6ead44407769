package main

import (
	"context"
	"os"
	"path/filepath"
)

// site is the source or the destination of a row: a folder, usually behind a server.
type site struct {
	// folder is where the files are on this machine, or "" if the server discards them.
	folder string
	// url is the site's URL, or its path if it has no server. It ends in a slash.
	url string
	// rclone and rsync are what these programs take in place of url.
	rclone, rsync string
	// flags has, for each program, the options that it needs to reach the site.
	flags map[string][]string
	// env has the environment variables that programs need to reach the site.
	env []string
	// relay leads to the server if it is distant.
	relay *relay
	// plainURL is the HTTP URL of an S3 site. accessLog is the file in which its server writes a
	// line for each request, if it does.
	plainURL, accessLog string
	// verify checks a result that is not a copy in folder. It is nil for most sites.
	verify func(ctx context.Context, source tree) error
	// await, if not nil, returns nil when the result is complete, which ends a measurement.
	await func(ctx context.Context, source tree) error
	// list has the lines of the input files, if the files are not below url.
	list []listEntry
}

// opener makes a site of a folder. The servers that it starts end with the stage.
type opener func(ctx context.Context, s *stage, folder string) (*site, error)

// local is a folder without a server.
func local(_ context.Context, _ *stage, folder string) (*site, error) {
	return localSite(folder), nil
}

func localSite(folder string) *site {
	path := folder + "/"
	return &site{folder: folder, url: path, rclone: path, rsync: path}
}

// listing is a file that receives a listing of the source.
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

// check returns an error unless the site has the right result.
func (s *site) check(ctx context.Context, source tree) error {
	if s.verify != nil {
		return s.verify(ctx, source)
	}
	return source.checkCopy(s.folder)
}
