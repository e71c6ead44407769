package file

import (
	"context"
	"os"

	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/place"
)

var _ backend.Discarder = (*Backend)(nil)

// DiscardStart implements [backend.Discarder]. The journal still lists the discarded parts.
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
