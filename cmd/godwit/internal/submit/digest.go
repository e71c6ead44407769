package submit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// addDigest computes the requested digest of an existing file if the transfer that wrote it did not.
func addDigest(ctx context.Context, s *session.Session, found, want *pb.Transfer) error {
	if want.GetDigest() == "" || found.GetChecksums().GetSha256() != "" {
		return nil
	}
	digest := sha256.New()
	if path := localFile(s, want); path == "" {
		if err := s.Cat(ctx, digest, found.GetId(), 0); err != nil {
			return err
		}
	} else if err := readFile(path, digest); err != nil {
		return cli.Unreadable(path, err)
	}
	if found.Checksums == nil {
		found.Checksums = &pb.Checksums{}
	}
	found.Checksums.Sha256 = hex.EncodeToString(digest.Sum(nil))
	return nil
}

func readFile(path string, into io.Writer) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(into, f)
	return err
}
