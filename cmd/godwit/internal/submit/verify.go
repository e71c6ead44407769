package submit

import (
	"context"
	"fmt"
	"os"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// verifyKept checks a destination that version 0.6.0 has kept unexamined because of --if-exists skip. A later
// node examines the file itself, and reports its size.
func verifyKept(ctx context.Context, s *session.Session, t, want *pb.Transfer) error {
	if !keptWhatExisted(t) || t.GetDirection() == pb.Transfer_UPLOAD || t.GetProgress().GetBytesDone() > 0 {
		return nil
	}
	if err := verifyChecksums(ctx, s, t, want); err != nil {
		return err
	}
	return verifySize(s, t, want)
}

// verifySize returns an error unless the result of a completed download has the declared size, if
// there is one. The size of a kept destination is known only on this machine.
func verifySize(s *session.Session, t, want *pb.Transfer) error {
	if want.ExpectedSize == nil {
		return nil
	}
	size := t.GetProgress().GetBytesDone()
	if info, err := os.Stat(localFile(s, want)); err == nil {
		size = info.Size()
	} else if keptWhatExisted(t) {
		return nil
	}
	if size == want.GetExpectedSize() {
		return nil
	}
	code := errcode.SizeShort
	if size > want.GetExpectedSize() {
		code = errcode.SizeExceeded
	}
	return &cli.Error{
		Code:    string(code),
		Advice:  "Correct the size in the list, or remove the file.",
		Message: fmt.Sprintf("%s exists and has %d bytes, but %d were expected", cli.ShownPlace(want.GetDestination().GetUrl()), size, want.GetExpectedSize()),
	}
}

// verifyChecksums returns an error unless the result of a completed download has all declared
// checksums. A local file is always read. Any other result is read only if the transfer has not
// verified it.
func verifyChecksums(ctx context.Context, s *session.Session, t, want *pb.Transfer) (err error) {
	if t.GetDirection() == pb.Transfer_UPLOAD {
		return nil
	}
	path := localFile(s, want)
	checked := digestsOf(t.GetChecksums())
	for algorithm, declared := range digestsOf(want.GetChecksums()) {
		if declared == "" {
			continue
		}
		found := checked[algorithm]
		if found == "" || path != "" || keptWhatExisted(t) {
			if found, err = digestOf(ctx, s, t, path, algorithm); err != nil {
				return err
			}
		}
		if found != declared {
			return &cli.Error{
				Code:    string(errcode.Mismatch),
				Advice:  "To download the file again, add --if-exists overwrite.",
				Message: cli.ShownPlace(want.GetDestination().GetUrl()) + " exists, but does not have the expected checksum",
			}
		}
	}
	return nil
}

// digestsOf returns the hexadecimal digests by algorithm; a missing digest is "".
func digestsOf(c *pb.Checksums) map[string]string {
	return map[string]string{
		"sha512": c.GetSha512(),
		"sha384": c.GetSha384(),
		"sha256": c.GetSha256(),
		"sha1":   c.GetSha1(),
		"md5":    c.GetMd5(),
	}
}
