package demo

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Parameters of the demo's folder sync.
const (
	syncName       = "backup"
	folderFiles    = 100
	folderFileSize = 32 << 10
	sourceFolder   = "files/folder"
	copyFolder     = "files/copy"
)

// folderResult is the outcome of the sync.
type folderResult struct {
	Status string `json:"status"`
	Files  int    `json:"files"`
	// EqualFiles is the number of copies that match their source.
	EqualFiles int `json:"equalFiles"`
}

func folderFile(i int) string { return fmt.Sprintf("%d/file-%d.bin", i%10, i) }

// startSync creates files in a folder and starts syncing it, slowly enough that the sync is still running when a node
// is killed.
func (p *demoRun) startSync(ctx context.Context) error {
	for i := range folderFiles {
		name := filepath.Join(p.path(sourceFolder), folderFile(i))
		err := os.MkdirAll(filepath.Dir(name), 0o700)
		if err == nil {
			err = os.WriteFile(name, randomBytes(folderFileSize), 0o600)
		}
		if err != nil {
			return errorf("failed to create demo files: %v", err)
		}
	}
	_, err := p.api.CreateSync(ctx, &pb.CreateSyncRequest{
		Run: true,
		Sync: &pb.Sync{
			Name: syncName,
			Template: &pb.Transfer{
				Source:      &pb.Endpoint{Url: place.FileURL(p.path(sourceFolder) + "/")},
				Destination: &pb.Endpoint{Url: place.FileURL(p.path(copyFolder) + "/")},
				LimitRate:   int64(folderFiles * folderFileSize / (0.7 * p.pace.Seconds())),
			},
		},
	})
	return err
}

// awaitSync waits for the sync to finish and compares the two folders.
func (p *demoRun) awaitSync(ctx context.Context) error {
	p.synced = folderResult{Files: folderFiles}
	for s, err := range p.api.WatchSync(ctx, syncName, 1) {
		if err != nil {
			return err
		}
		p.synced.Status = s.GetStatus().String()
	}
	for i := range folderFiles {
		want, err := os.ReadFile(filepath.Join(p.path(sourceFolder), folderFile(i)))
		got, _ := os.ReadFile(filepath.Join(p.path(copyFolder), folderFile(i))) // a missing copy counts as different
		if err == nil && bytes.Equal(got, want) {
			p.synced.EqualFiles++
		}
	}
	return nil
}
