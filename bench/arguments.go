package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// argumentRows returns the benchmarks of commands with many arguments, and of check.
func argumentRows() []row {
	removal := func(name, where string, count int, open opener, peer tool) row {
		return row{
			name:  name,
			title: "rm with an argument for each file, " + where,
			files: manyFiles(count, kib),
			from:  local,
			to:    emptied(open),
			tools: []tool{godwitRm, peer},
		}
	}
	return []row{
		removal("rm-local", "on disk", 2000, local, synced(plainRm)),
		removal("rm-s3", "in a distant bucket", 100, distantBucket(versity), s5cmdRm),
		removal("rm-sftp", "on a distant SFTP server", 20, sftpDistant, godwitRmList),
		removal("rm-ftp", "on a distant FTP server", 20, ftpDistant, godwitRmList),
		removal("rm-webdav", "on a distant WebDAV server", 20, webdavDistant, godwitRmList),
		{
			name:  "cp-folders",
			title: "cp -r with 100 folders as arguments",
			files: separateFolders(10_000),
			from:  local,
			to:    merged,
			tools: []tool{godwitCpFolders, synced(plainCpFolders)},
		},
		{
			name:  "check-content",
			title: "Comparing the content of two local folders",
			files: separateFolders(10_000),
			from:  local,
			to:    filled(local),
			tools: []tool{godwitCheck, diff},
		},
	}
}

// The tools that remove or compare the files at the destination, or merge the source's folders into it.
var (
	godwitRm = tool{"godwit rm", []string{"godwit"}, func(p programs, work workload) []string {
		return append(work.commandLine(p, "godwit", "rm", "-q", "--data-dir", work.state), work.destinations()...)
	}}
	godwitRmList = tool{"godwit rm --files-from", []string{"godwit"}, func(p programs, work workload) []string {
		argv := work.commandLine(p, "godwit", "rm", "-q", "--data-dir", work.state, "--yes", "-r", "--files-from", "-", work.to.url)
		return shell(`source=$1; shift; ls "$source" | "$@"`, append([]string{work.from.folder}, argv...)...)
	}}
	plainRm = tool{"rm", nil, func(_ programs, work workload) []string { return append([]string{"rm"}, work.destinations()...) }}
	s5cmdRm = tool{"s5cmd rm", []string{"s5cmd"}, func(p programs, work workload) []string {
		return append([]string{p["s5cmd"], "--log", "error", "rm"}, work.destinations()...)
	}}
	godwitCpFolders = tool{"godwit cp -r", []string{"godwit"}, func(p programs, work workload) []string {
		return shell(`exec "$1" cp -q -r --data-dir "$2" "$3"*/ "$4"`, p["godwit"], work.state, work.from.url, work.to.url)
	}}
	plainCpFolders = tool{"cp -r", nil, func(_ programs, work workload) []string {
		return shell(`exec cp -r "$1"*/. "$2"`, work.from.url, work.to.url)
	}}
	godwitCheck = tool{"godwit check --content", []string{"godwit"}, func(p programs, work workload) []string {
		return work.commandLine(p, "godwit", "check", "--content", "--data-dir", work.state, work.from.url, work.to.url)
	}}
	diff = tool{"diff -r", nil, func(_ programs, work workload) []string { return []string{"diff", "-r", work.from.url, work.to.url} }}
)

// destinations returns the URL of each file at the destination.
func (work workload) destinations() (urls []string) {
	for _, file := range work.source.files {
		urls = append(urls, work.to.url+file.path)
	}
	return urls
}

// separateFolders returns a fileSet with count 1 KiB files with different names, 100 per folder.
func separateFolders(count int) fileSet {
	return func(_ context.Context, folder string, scale float64) (err error) {
		for i := 0; i < scaledCount(count, scale) && err == nil; i++ {
			err = makeFile(filepath.Join(folder, fmt.Sprintf("%03d/file-%05d.bin", i/100, i)), generated(i, kib))
		}
		return err
	}
}

// merged returns a local destination that gets the files of all source folders side by side.
func merged(_ context.Context, _ *stage, folder string) (*site, error) {
	s := localSite(folder)
	s.verify = func(_ context.Context, source tree) (err error) {
		buffer := make([]byte, 4*kib)
		for _, file := range source.files {
			err = errors.Join(err, sameContent(filepath.Join(source.root, file.path), filepath.Join(folder, filepath.Base(file.path)), buffer))
		}
		return err
	}
	return s, nil
}

// filled returns a destination that has a copy of the source before each run.
func filled(open opener) opener {
	return func(ctx context.Context, s *stage, folder string) (*site, error) {
		to, err := open(ctx, s, folder)
		if err == nil {
			to.startsFull = true
		}
		return to, err
	}
}

// emptied is like filled, for tools that remove the copy.
func emptied(open opener) opener {
	return func(ctx context.Context, s *stage, folder string) (*site, error) {
		to, err := filled(open)(ctx, s, folder)
		if err != nil {
			return nil, err
		}
		to.verify = func(context.Context, tree) error {
			if left, _ := os.ReadDir(to.folder); len(left) > 0 { // an S3 server removes an empty folder
				return fmt.Errorf("%d files are left", len(left))
			}
			return nil
		}
		return to, nil
	}
}
