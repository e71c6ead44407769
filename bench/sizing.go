package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	pb "godwit/protos/godwit/v1"
)

// The web server for the sizing benchmarks has only two files. It serves largeName for every URL under largeFolder, and
// fileName for all other URLs.
const (
	largeName   = "large.bin"
	largeFolder = "large/"
	tinySize    = 100
	largeSize   = 64 * mib
)

// sizingRows returns the benchmarks that measure the cost of many transfers and check the formulas in docs/sizing.md.
func sizingRows() []row {
	godwit := []tool{{name: "godwit", needs: []string{"godwit"}}}
	return []row{
		{
			name:    "history",
			title:   "A node and commands beside many ended transfers",
			files:   sizingFiles,
			from:    webAnyName,
			to:      local,
			tools:   godwit,
			figures: measureHistory,
		},
		{
			name:    "container",
			title:   "A node with a memory limit runs many small transfers, and large copies to S3",
			files:   sizingFiles,
			from:    webAnyName,
			to:      versity,
			tools:   godwit,
			figures: measureContainer,
		},
		{
			name:    "long-list",
			title:   "The start of a long list",
			files:   sizingFiles,
			from:    webAnyName,
			to:      local,
			tools:   godwit,
			figures: measureListStart,
		},
		{
			name:      "long-list-end",
			title:     "A long list to its end",
			files:     sizingFiles,
			from:      webAnyName,
			to:        local,
			tools:     godwit,
			figures:   measureListEnd,
			onRequest: true,
		},
	}
}

func sizingFiles(_ context.Context, folder string, scale float64) error {
	return errors.Join(
		makeFile(filepath.Join(folder, fileName), generated(1, tinySize)),
		makeFile(filepath.Join(folder, largeName), generated(2, scaledSize(largeSize, scale))),
	)
}

// webAnyName serves the files of sizingFiles under any number of names.
func webAnyName(ctx context.Context, s *stage, folder string) (*site, error) {
	settings := fmt.Sprintf("; location /%s { try_files /%s =404; } try_files /%s =404", largeFolder, largeName, fileName)
	addr, err := startNginx(ctx, s, folder, settings)
	return webSite(folder, "http://"+addr+"/"), err
}

// tinyFile returns the URL and the relative destination path of tiny file i.
func (work workload) tinyFile(i int) (url, path string) {
	return fmt.Sprintf("%simages/2026/%08d.jpg", work.from.url, i), fmt.Sprintf("%04d/%08d.jpg", i/1000, i)
}

// tinyTransfer returns a transfer that downloads tiny file i into folder.
func (work workload) tinyTransfer(i int, folder string) *pb.Transfer {
	url, path := work.tinyFile(i)
	return &pb.Transfer{Source: &pb.Endpoint{Url: url}, Destination: &pb.Endpoint{Url: "file://" + filepath.Join(folder, path)}}
}

// checkTinyFiles returns an error unless folder contains correct copies of the first count tiny files.
func (work workload) checkTinyFiles(folder string, count int) error {
	return work.checkTinyRange(folder, 0, count)
}

// checkTinyRange is like checkTinyFiles but checks the files numbered in [first, end).
func (work workload) checkTinyRange(folder string, first, end int) error {
	buffer := make([]byte, 4*tinySize)
	for i := first; i < end; i++ {
		_, path := work.tinyFile(i)
		if err := sameContent(filepath.Join(work.from.folder, fileName), filepath.Join(folder, path), buffer); err != nil {
			return fmt.Errorf("wrong result: %w", err)
		}
	}
	return nil
}
