package inspect

import (
	"context"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
)

// maxCachedChecksums limits the size of [Inspector.checksums].
const maxCachedChecksums = 1024

// CheckContent fails with dest.changed unless file, the destination of the completed download done, still has the
// downloaded content. A file that may have changed is read and compared by checksum.
func (in *Inspector) CheckContent(ctx context.Context, done *transfer.State, file backend.Info) error {
	result := done.Result()
	unexamined := result.Stored == "" || len(result.Checksums) == 0
	if done.Skipped && unexamined {
		return nil // the transfer kept a file without examining it
	}
	there := AsDestination(file)
	version := done.Spec.Destination.URL() + " " + file.ETag
	if sums, found := in.checksums.Load(version); found {
		there.Checksums = sums.([]content.Checksum)
	}
	known := len(there.Checksums)
	status, err := in.CompareDestination(ctx, &done.Spec, &there, result, done.Spec.Checksums())
	if err != nil {
		return backend.StoreError(err)
	}
	if len(there.Checksums) > known && file.ETag != "" {
		if in.filesRead.Add(1)%maxCachedChecksums == 0 {
			in.checksums.Clear()
		}
		in.checksums.Store(version, there.Checksums)
	}
	// A copy within a store may have no checksum. The token then shows who wrote the file.
	hasOwnToken := file.Token != "" && file.Token == result.Token && !file.Rewritten
	switch {
	case status == current.Unchanged, status == current.Unproven && hasOwnToken:
		return nil
	case status == current.Unproven:
		return errcode.Errorf(errcode.DestChanged, "file may have been replaced after the download, and cannot be verified; download it again")
	}
	return errcode.Errorf(errcode.DestChanged, "file was replaced or modified after the download; download it again")
}
