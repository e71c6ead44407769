package main

import (
	"context"
	"slices"
)

// row is one benchmark: a workload that several tools run.
type row struct {
	name, title string
	files       fileSet
	from, to    opener
	// tools lists the tools to compare, godwit first.
	tools []tool
	// gauge is an optional counter, reported in an additional column.
	gauge *gauge
	// unchanged makes the benchmark measure a repeated run, which reuses the first run's destination and state and so
	// has nothing to copy.
	unchanged bool
	// onRequest skips the benchmark unless it is selected with the -row flag.
	onRequest bool
	// direct, if not nil, replaces the tool's command in a benchmark that copies no files.
	direct func(ctx context.Context, p programs, work workload, scale float64) (sample, error)
	// figures, if not nil, replaces the tool's command in a benchmark that reports custom metrics.
	figures func(ctx context.Context, p programs, work workload, scale float64) ([]figure, error)
}

// rows returns the speed scenario's benchmarks in report order.
func rows() []row {
	return slices.Concat(
		fileRows(), pipeRows(), batchRows(), unevenRows(), treeRows(), moveRows(), listRows(),
		cloudRows(), pageRows(), sizingRows(), databaseRows(), argumentRows(), delayRows(),
	)
}

func rowNames() []string {
	var names []string
	for _, r := range rows() {
		names = append(names, r.name)
	}
	return names
}

// selectedRows returns the rows with the given names, or the default rows if there are no names.
func selectedRows(names []string) []row {
	return slices.DeleteFunc(rows(), func(r row) bool {
		return !wants(names, r.name, true) || (r.onRequest && len(names) == 0)
	})
}

// fileRows returns the benchmarks that copy a single file.
func fileRows() []row {
	return []row{
		{
			name:  "disk",
			title: "One file to disk",
			files: oneFile(2 * gib),
			from:  web,
			to:    local,
			tools: append(fileTools(), syncedTools()...),
		},
		{
			name:  "tls",
			title: "One file to disk over TLS",
			files: oneFile(2 * gib),
			from:  webTLS,
			to:    local,
			tools: fileTools(),
		},
		{
			name:  "capped",
			title: "One file, origin capped at 20 MiB/s a connection",
			files: oneFile(512 * mib),
			from:  webCapped,
			to:    local,
			tools: fileTools(),
		},
		{
			name:  "checksum",
			title: "One file with and without a checksum",
			files: oneFile(gib),
			from:  web,
			to:    local,
			tools: checksumTools(),
		},
		{
			name:  "checksum-capped",
			title: "One file with and without a checksum, limited to 200 MiB/s in total",
			files: oneFile(gib),
			from:  web,
			to:    local,
			tools: checksumTools("--limit-rate", "200M"),
		},
		{
			name:  "rtt",
			title: "One file from a distant origin",
			files: oneFile(256 * mib),
			from:  webDistant,
			to:    local,
			tools: fileTools(),
			gauge: &unusedBytes,
		},
		{
			name:  "one-small",
			title: "One small file",
			files: oneFile(64 * kib),
			from:  web,
			to:    local,
			tools: fileTools(),
		},
		{
			name:  "one-small-rtt",
			title: "One small file from a distant origin",
			files: oneFile(mib),
			from:  webDistant,
			to:    local,
			tools: fileTools(),
		},
		{
			name:  "s3-discard",
			title: "One file to an S3 server that discards",
			files: oneFile(2 * gib),
			from:  web,
			to:    s3Discard,
			tools: discardTools(),
		},
		{
			name:      "huge",
			title:     "One huge file to an S3 server that discards",
			files:     sparseFile(100 * gb),
			from:      web,
			to:        s3Discard,
			tools:     discardTools(),
			onRequest: true,
		},
		{
			name:  "s3-versity",
			title: "One file to versitygw",
			files: oneFile(2 * gib),
			from:  web,
			to:    versity,
			tools: s3Tools(),
		},
		{
			name:  "put",
			title: "One file sent with PUT to a server that discards",
			files: oneFile(2 * gib),
			from:  local,
			to:    s3Discard,
			tools: putTools(),
		},
		{
			name:  "sftp",
			title: "One file from a distant SFTP server",
			files: oneFile(gib),
			from:  sftpDistant,
			to:    local,
			tools: sftpTools(),
		},
		{
			name:  "ftp",
			title: "One file from an FTP server",
			files: oneFile(gib),
			from:  ftp,
			to:    local,
			tools: []tool{godwitGet, curlGet},
		},
	}
}

// batchRows returns the benchmarks that download a list of URLs.
func batchRows() []row {
	return []row{
		{
			name:  "small",
			title: "Many small files in one batch",
			files: manyFiles(10_000, 64*kib),
			from:  web,
			to:    local,
			tools: append(batchTools(16), apiTool("CreateTransfers", 1000), apiTool("single calls", 1)),
		},
		{
			name:  "medium",
			title: "Files of 1 MiB in one batch",
			files: manyFiles(1000, mib),
			from:  web,
			to:    local,
			tools: batchTools(16)[:3],
		},
		{
			name:  "many-hosts",
			title: "A list of small files on many distant hosts, some of them dead",
			files: manyFiles(9000, 16*kib),
			from:  manyHosts,
			to:    arrivals,
			tools: manyHostTools(),
		},
		{
			name:  "parallel",
			title: "Large files, 64 at a time",
			files: manyFiles(64, 64*mib),
			from:  web,
			to:    local,
			tools: parallelTools(),
		},
	}
}

// treeRows returns the benchmarks that sync a folder. In benchmarks where godwit flushes files to disk, sync(1) is run
// after each of the other tools.
func treeRows() []row {
	return []row{
		{
			name:  "local-tree",
			title: "Go's src between local folders",
			files: goSource("src"),
			from:  local,
			to:    local,
			tools: []tool{godwitSync, synced(rcloneSync), synced(rsync)},
		},
		{
			name:      "local-unchanged",
			title:     "Go's src between local folders, unchanged",
			files:     goSource("src"),
			from:      local,
			to:        local,
			tools:     []tool{godwitSync, synced(rcloneSync), synced(rsync)},
			unchanged: true,
		},
		{
			name:  "local-medium",
			title: "Files of 4 MiB between local folders",
			files: manyFiles(256, 4*mib),
			from:  local,
			to:    local,
			tools: []tool{godwitSync, synced(rsync)},
		},
		{
			name:  "sync",
			title: "Small files from versitygw to disk",
			files: manyFiles(20_000, 4*kib),
			from:  versityCopy,
			to:    local,
			tools: []tool{godwitSync, synced(rcloneSync), synced(s5cmdCopy)},
		},
		{
			name:  "s3-distant",
			title: "Small files from a distant versitygw to disk",
			files: manyFiles(10_000, 4*kib),
			from:  distantBucket(versityCopy),
			to:    local,
			tools: []tool{godwitSync, synced(rcloneSyncWith(256)), synced(s5cmdCopy)},
			gauge: &connections,
		},
		{
			name:  "s3-distant-upload",
			title: "Small files to a distant versitygw",
			files: manyFiles(10_000, 4*kib),
			from:  local,
			to:    distantBucket(versity),
			tools: []tool{godwitSync, rcloneSyncWith(256), s5cmdCopy},
			gauge: &connections,
		},
		{
			name:  "s3-slow-link",
			title: "Files of 500 KiB to versitygw over a link of 2 Mbit/s",
			files: manyFiles(100, 500*kib),
			from:  local,
			to:    slowBucket,
			tools: []tool{godwitSync, rcloneSyncWith(4)}, // rclone's default
		},
		{
			name:  "s3-files",
			title: "Files of 20 MiB to versitygw",
			files: manyFiles(200, 20*mib),
			from:  local,
			to:    versityLogged,
			tools: []tool{godwitSync, rcloneSync, s5cmdCopy},
			gauge: &requestsPerFile,
		},
		{
			name:  "sftp-tree",
			title: "Go's src/crypto from a distant SFTP server",
			files: goSource("src/crypto"),
			from:  sftpDistant,
			to:    local,
			tools: []tool{godwitSync, synced(rcloneSync), synced(rsync)},
			gauge: &connections,
		},
		{
			name:      "sftp-unchanged",
			title:     "Go's src/crypto from a distant SFTP server, unchanged",
			files:     goSource("src/crypto"),
			from:      sftpDistant,
			to:        local,
			tools:     []tool{godwitSync, synced(rcloneSync), synced(rsync)},
			gauge:     &connections,
			unchanged: true,
		},
		{
			name:  "sftp-upload",
			title: "Go's src/crypto to a distant SFTP server",
			files: goSource("src/crypto"),
			from:  local,
			to:    sftpDistant,
			tools: []tool{godwitSync, synced(rcloneSync), synced(rsync)},
			gauge: &connections,
		},
		{
			name:  "sftp-rclone",
			title: "Small files from a distant rclone serve sftp",
			files: manyFiles(300, 4*kib),
			from:  rcloneDistant,
			to:    local,
			tools: []tool{godwitSync, synced(rcloneSync)},
			gauge: &connections,
		},
		{
			name:  "ftp-upload",
			title: "Small files to Pure-FTPd",
			files: manyFiles(500, kib),
			from:  local,
			to:    pureFTPd,
			tools: []tool{godwitSync, lftpUpload},
		},
		{
			name:  "webdav-tree",
			title: "Many folders from a distant WebDAV server",
			files: manyFolders(2000),
			from:  webdavDistant,
			to:    local,
			tools: []tool{godwitSync, synced(rcloneSync)},
			gauge: &connections,
		},
		{
			name:  "webdav-upload",
			title: "Go's src/crypto to a distant WebDAV server",
			files: goSource("src/crypto"),
			from:  local,
			to:    webdavDistant,
			tools: []tool{godwitSync, rcloneSync},
			gauge: &connections,
		},
		{
			name:  "index-tree",
			title: "Many folders from distant index pages",
			files: manyFolders(2000),
			from:  webDistant,
			to:    local,
			tools: []tool{godwitSync, synced(rcloneSync)},
			gauge: &connections,
		},
		{
			name:      "index-unchanged",
			title:     "A package repository from index pages, unchanged",
			files:     repository(20_000),
			from:      web,
			to:        local,
			tools:     []tool{godwitSync, rcloneSync},
			unchanged: true,
		},
	}
}

// listRows returns the benchmarks that list a folder.
func listRows() []row {
	return []row{
		{
			name:  "webdav-ls",
			title: "Listing many folders of a distant WebDAV server",
			files: manyFolders(2000),
			from:  webdavDistant,
			to:    listing,
			tools: listTools(),
			gauge: &connections,
		},
		{
			name:  "index-ls",
			title: "Listing many distant index pages",
			files: manyFolders(2000),
			from:  webDistant,
			to:    listing,
			tools: listTools(),
			gauge: &connections,
		},
	}
}
