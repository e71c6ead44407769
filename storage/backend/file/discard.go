package file

import (
	"context"
	"os"
	"path/filepath"

	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/place"
)

var _ backend.Discarder = (*Backend)(nil)

// DiscardStart implements [backend.Discarder] by punching a hole in the partial file. It does not remove the discarded
// parts from the journal.
func (o *Backend) DiscardStart(ctx context.Context, up backend.Upload, size int64) error {
	ctx, err := o.permit(ctx, backend.Stage, place.FileURL(up.Name))
	if err != nil {
		return err
	}
	p, err := o.openUpload(ctx, "discard", up)
	if err != nil {
		return err
	}
	defer p.Close()
	f, err := p.openFile(up.ID, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	return disk.PunchHole(f, 0, size)
}

// FreeSpace implements [backend.Discarder].
func (o *Backend) FreeSpace(up backend.Upload) int64 {
	free, _, _ := disk.Space(filepath.Dir(up.Name))
	return int64(free)
}
