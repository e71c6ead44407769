package main

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"
)

// Credentials, bucket and key prefix for the S3 test servers.
const (
	accessKey = "bench"
	secretKey = "bench-secret"
	s3Folder  = "bench/files/"
)

// s3Site returns the site of an S3 server. rclone writes large files to it in parts of 16 MiB.
func s3Site(folder, addr string) *site {
	endpoint := "http://" + addr
	return &site{
		folder:   folder,
		url:      "s3://" + s3Folder,
		rclone:   ":s3:" + s3Folder,
		plainURL: endpoint + "/" + s3Folder,
		env: []string{
			"AWS_ENDPOINT_URL=" + endpoint, "S3_ENDPOINT_URL=" + endpoint, "AWS_REGION=us-east-1",
			"AWS_ACCESS_KEY_ID=" + accessKey, "AWS_SECRET_ACCESS_KEY=" + secretKey,
		},
		flags: map[string][]string{"rclone": {
			"--s3-provider", "Other", "--s3-endpoint", endpoint, "--s3-region", "us-east-1",
			"--s3-access-key-id", accessKey, "--s3-secret-access-key", secretKey,
			"--s3-force-path-style", "--s3-no-check-bucket", "--s3-chunk-size", "16M",
		}},
	}
}

// s3Discard re-executes this program as an S3 server that discards uploaded data.
func s3Discard(ctx context.Context, s *stage, _ string) (*site, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("start discard: %w", err)
	}
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	bucket := s3Site("", addr)
	bucket.verify = func(ctx context.Context, source tree) error { return checkDiscarded(ctx, bucket.plainURL, source) }
	return bucket, s.serve(ctx, "discard", addr, command{
		argv: []string{self, "-" + serveDiscardFlag},
		env:  []string{discardAddrVariable + "=" + addr},
	})
}

// startVersity runs versitygw with an empty bucket in the folder root.
func startVersity(ctx context.Context, s *stage, root string, flags ...string) (*site, error) {
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	return startVersityAt(ctx, s, root, addr, nil, flags...)
}

// startVersityAt is like startVersity but listens on addr and prepends wrapper to the command line.
func startVersityAt(ctx context.Context, s *stage, root, addr string, wrapper []string, flags ...string) (*site, error) {
	if err := s.programs.require("versitygw"); err != nil {
		return nil, err
	}
	folder := filepath.Join(root, s3Folder)
	if err := makeEmpty(folder); err != nil {
		return nil, fmt.Errorf("start versitygw: %w", err)
	}
	argv := slices.Concat(wrapper, []string{s.programs["versitygw"], "--port", addr, "--quiet", "--keep-alive"}, flags)
	return s3Site(folder, addr), s.serve(ctx, "versitygw", addr, command{
		argv: append(argv, "posix", root),
		env:  []string{"ROOT_ACCESS_KEY=" + accessKey, "ROOT_SECRET_KEY=" + secretKey},
	})
}

// versity starts versitygw with an empty bucket.
func versity(ctx context.Context, s *stage, folder string) (*site, error) {
	return startVersity(ctx, s, folder)
}

// versityLogged starts versitygw with an empty bucket and an access log.
func versityLogged(ctx context.Context, s *stage, folder string) (*site, error) {
	log := s.path("access.log")
	bucket, err := startVersity(ctx, s, folder, "--access-log", log)
	if err != nil {
		return nil, err
	}
	bucket.accessLog = log
	return bucket, nil
}

// versityCopy starts versitygw and uploads folder to it, so that the objects have ETags.
func versityCopy(ctx context.Context, s *stage, folder string) (*site, error) {
	bucket, err := startVersity(ctx, s, filepath.Join(s.files, "versity"))
	if err != nil {
		return nil, err
	}
	work := workload{from: localSite(folder), to: bucket, state: filepath.Join(s.files, "upload")}
	if _, err := measure(ctx, command{argv: godwitSync.command(s.programs, work), env: environment(work)}); err != nil {
		return nil, fmt.Errorf("fill the bucket: %w", err)
	}
	return bucket, nil
}

// distantBucket puts an S3 server behind a proxy that adds latency.
func distantBucket(open opener) opener {
	return func(ctx context.Context, s *stage, folder string) (*site, error) {
		near, err := open(ctx, s, folder)
		if err != nil {
			return nil, err
		}
		server, err := url.Parse(near.plainURL)
		if err != nil {
			return nil, err
		}
		far, err := s.distant(ctx, server.Host)
		if err != nil {
			return nil, err
		}
		bucket := s3Site(near.folder, far.addr())
		bucket.relay = far
		return bucket, nil
	}
}

// checkDiscarded checks that the objects under url on the discarding server have the same sizes as the source files,
// and deletes them.
func checkDiscarded(ctx context.Context, url string, source tree) error {
	for _, file := range source.files {
		header, err := ask(ctx, http.MethodHead, url+file.path)
		if err != nil {
			return err
		}
		if _, err := ask(ctx, http.MethodDelete, url+file.path); err != nil {
			return err
		}
		if got := header.Get("Content-Length"); got != strconv.FormatInt(file.size, 10) {
			return fmt.Errorf("%s has %s bytes, not %d", file.path, got, file.size)
		}
	}
	return nil
}

// ask sends a single unsigned request and returns the response headers.
func ask(ctx context.Context, method, url string) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode >= 300 {
		return nil, fmt.Errorf("%s %s: status %d", method, url, resp.StatusCode)
	}
	return resp.Header, nil
}
