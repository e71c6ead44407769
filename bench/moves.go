package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// moveRows returns the benchmarks of moves, and of other commands for many small files on a distant server.
func moveRows() []row {
	small := func(name, title string, count int, from, to opener, tools ...tool) row {
		return row{name: name, title: title, files: oldFiles(count), from: from, to: to, tools: tools}
	}
	rcloneMove := rcloneWith("move")
	within, sameBucket := withinBucket()
	return []row{
		small("sftp-put", "put FOLDER to a distant SFTP server", 200, local, sftpDistant, godwitWith("put", ""), rsync),
		small("sftp-wildcard", "cp '**' from a distant SFTP server", 200, sftpDistant, local, godwitWith("cp", "**"), synced(rsync)),
		small("ftp-sync-to", "sync to a distant FTP server", 40, local, ftpDistant, godwitSync, rcloneSync),
		small("ftp-sync-from", "sync from a distant FTP server", 40, ftpDistant, local, godwitSync, synced(rcloneSync)),
		small("ftp-check", "check against a distant FTP server", 40, ftpDistant, sourceItself, godwitWith("check", ""), rcloneWith("check --size-only")),
		small("mv-ftp", "mv -r from a distant FTP server", 40, refilled(ftpDistant), local, godwitWith("mv -r", ""), synced(rcloneMove)),
		small("mv-webdav", "mv -r from a distant WebDAV server", 200, refilled(webdavDistant), local, godwitWith("mv -r", ""), synced(rcloneMove)),
		small("mv-sftp", "mv -r from a distant SFTP server", 200, refilled(sftpDistant), local, godwitWith("mv -r", ""), synced(rsyncMove)),
		small("mv-s3", "mv -r within a distant bucket", 1000, within, sameBucket, godwitWith("mv -r", ""), s5cmdMove),
		{
			name:  "put-many",
			title: "put with 200 arguments to a distant web server",
			files: manyFiles(200, 4*kib),
			from:  local,
			to:    webWritable,
			tools: []tool{godwitPutEach, curlPutEach},
		},
	}
}

var (
	rsyncMove = tool{"rsync -rt --remove-source-files", []string{"rsync"}, func(p programs, work workload) []string {
		return append(rsync.command(p, work), "--remove-source-files")
	}}
	s5cmdMove = tool{"s5cmd mv", []string{"s5cmd"}, func(p programs, work workload) []string {
		return []string{p["s5cmd"], "--log", "error", "mv", work.from.url + "*", work.to.url}
	}}
	godwitPutEach = tool{"godwit put", []string{"godwit"}, func(p programs, work workload) []string {
		return shell(`exec "$1" put -q --data-dir "$2" "$3"* "$4"`, p["godwit"], work.state, work.from.url, work.to.url)
	}}
	curlPutEach = tool{"curl -Z -T", []string{"curl"}, func(p programs, work workload) []string {
		files := fmt.Sprintf("%sfile-[00000-%05d].bin", work.from.url, len(work.source.files)-1)
		return []string{p["curl"], "-q", "-sSfZ", "--parallel-immediate", "--parallel-max", "32", "-H", "Expect:", "-T", files, work.to.url}
	}}
)

// godwitWith returns a tool that runs a command for the source, followed by pattern, and the destination.
func godwitWith(command, pattern string) tool {
	return tool{"godwit " + command, []string{"godwit"}, func(p programs, work workload) []string {
		args := append(strings.Fields(command), "-q", "--data-dir", work.state, work.from.url+pattern, work.to.url)
		return work.commandLine(p, "godwit", args...)
	}}
}

func rcloneWith(command string) tool {
	return tool{"rclone " + command, []string{"rclone"}, func(p programs, work workload) []string {
		args := append(strings.Fields(command), "--transfers", "32", "--checkers", "32", work.from.rclone, work.to.rclone)
		return work.commandLine(p, "rclone", args...)
	}}
}

// oldFiles returns a fileSet with count files of 4 KiB, 10 per folder, which are old enough to be moved.
func oldFiles(count int) fileSet {
	return func(_ context.Context, folder string, scale float64) (err error) {
		old := time.Now().Add(-48 * time.Hour)
		for i := 0; i < scaledCount(count, scale) && err == nil; i++ {
			path := filepath.Join(folder, fmt.Sprintf("%02d/file-%05d.bin", i/10, i))
			if err = makeFile(path, generated(i, 4*kib)); err == nil {
				err = os.Chtimes(path, old, old)
			}
		}
		return err
	}
}

// ftpDistant is Pure-FTPd with latency on its control connections.
func ftpDistant(ctx context.Context, s *stage, folder string) (*site, error) {
	server, err := pureFTPd(ctx, s, folder)
	if err != nil {
		return nil, err
	}
	if server.relay, err = s.distant(ctx, strings.Trim(strings.TrimPrefix(server.url, "ftp:"), "/")); err != nil {
		return nil, err
	}
	server.url = "ftp://" + server.relay.addr() + "/"
	host, port, _ := strings.Cut(server.relay.addr(), ":")
	server.rclone = ":ftp:"
	server.flags["rclone"] = []string{"--ftp-host", host, "--ftp-port", port, "--ftp-user", "bob", "--ftp-pass", "1Ny8JBQXQb0u9UtbtUrLB_Hv1hpurA"} // rclone obscure sesame
	return server, nil
}

// sourceItself returns the folder that the source serves, for tools whose exit code reports a comparison.
func sourceItself(_ context.Context, s *stage, _ string) (*site, error) {
	path := filepath.Join(s.files, "source") + "/"
	return &site{url: path, rclone: path, verify: func(context.Context, tree) error { return nil }}, nil
}

// refilled serves a folder that gets a copy of the source before each run.
func refilled(open opener) opener {
	return func(ctx context.Context, s *stage, folder string) (*site, error) {
		served := filepath.Join(s.files, "served")
		if err := makeEmpty(served); err != nil {
			return nil, err
		}
		server, err := open(ctx, s, served)
		if err != nil {
			return nil, err
		}
		server.url += "in/"
		server.rclone += "in/"
		server.rsync += "in/"
		server.rewind = s.runner(ctx, command{argv: shell(`rm -rf "$2" && cp -a "$1" "$2" && chmod -R a+rwX "$2"`, folder, served+"/in")})
		return server, nil
	}
}

// withinBucket returns two prefixes of a distant bucket. The first gets a copy of the source before each run.
func withinBucket() (from, to opener) {
	var bucket site
	from = func(ctx context.Context, s *stage, folder string) (*site, error) {
		source, err := distantBucket(versity)(ctx, s, filepath.Join(s.files, "versity"))
		if err != nil {
			return nil, err
		}
		bucket = *source
		source.url += "in/"
		fill := workload{from: localSite(folder), to: source, state: filepath.Join(s.files, "upload")}
		source.rewind = s.runner(ctx, command{argv: godwitSync.command(s.programs, fill), env: environment(fill)})
		return source, nil
	}
	to = func(context.Context, *stage, string) (*site, error) {
		return &site{folder: filepath.Join(bucket.folder, "out"), url: bucket.url + "out/"}, nil
	}
	return from, to
}

// runner returns a function that runs c. It only notes a failure, which the check of the next result detects.
func (s *stage) runner(ctx context.Context, c command) func() {
	return func() {
		if _, err := measure(ctx, c); err != nil {
			s.note("fill the source: %v", err)
		}
	}
}

// webWritable is a distant web server that accepts PUT.
func webWritable(ctx context.Context, s *stage, folder string) (*site, error) {
	server, err := webdavDistant(ctx, s, folder)
	if err == nil {
		server.url = "http://" + server.relay.addr() + "/"
	}
	return server, err
}
