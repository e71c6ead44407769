package submit

import (
	"context"
	"fmt"
	"os"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// verifyKept verifies the size and checksums of a file that was skipped by --if-exists skip. This is only needed for version
// 0.6.0 servers, since newer ones do it themselves.
func verifyKept(ctx context.Context, s *session.Session, t, want *pb.Transfer) error {
	if !keptWhatExisted(t) || t.GetDirection() == pb.Transfer_UPLOAD || t.GetProgress().GetBytesDone() > 0 {
		return nil
	}
	if err := verifyChecksums(ctx, s, t, want); err != nil {
		return err
	}
	return verifySize(s, t, want)
}

// verifySize returns an error if a completed download does not have the expected size.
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
		Message: fmt.Sprintf("%s already exists with the wrong size: got %d bytes, expected %d", cli.ShownPlace(want.GetDestination().GetUrl()), size, want.GetExpectedSize()),
	}
}

func declaresChecksum(t *pb.Transfer) bool { return proto.Size(t.GetChecksums()) > 0 }

// verifyResult reports whether a downloaded file still exists, and returns an error if its checksums do not match.
func verifyResult(ctx context.Context, s *session.Session, t, want *pb.Transfer) (inPlace bool, err error) {
	if declaresChecksum(want) && localFile(s, want) == "" && !keptWhatExisted(t) {
		same := proto.CloneOf(want)
		same.Id = t.GetId()
		// On error, fall back to reading the file below.
		found, _ := s.CompareResult(ctx, &pb.FindResultRequest{Transfer: same, DestinationOnly: new(true)})
		if found.GetTransfer() != nil {
			return true, nil
		}
	}
	if inPlace, err = resultInPlace(ctx, s, t); err != nil || !inPlace {
		return false, err
	}
	return true, verifyChecksums(ctx, s, t, want)
}

// verifyChecksums returns an error if a completed download does not match all expected checksums.
func verifyChecksums(ctx context.Context, s *session.Session, t, want *pb.Transfer) error {
	path := localFile(s, want)
	for algorithm, declared := range digestsOf(want.GetChecksums()) {
		if declared == "" {
			continue
		}
		found, err := digestOf(ctx, s, t, path, algorithm)
		if err != nil {
			return err
		}
		if found != declared {
			return wrongChecksum(want)
		}
	}
	return nil
}

// wrongChecksum returns the error for an existing file that does not match the expected checksum.
func wrongChecksum(want *pb.Transfer) error {
	e := &cli.Error{
		Code:    string(errcode.Mismatch),
		Message: cli.ShownPlace(want.GetDestination().GetUrl()) + " already exists but does not match the expected checksum",
	}
	switch {
	case request.IsDerivedID(want.GetId()):
		e.Advice = "To download the file again, add --if-exists overwrite."
	case overwrites(want): // only the ID conflict prevents downloading again
		e.Code = string(errcode.IDConflict)
		e.Advice = "To download the file again, choose another --id."
	default:
		e.Advice = "To download the file again, choose another --id and add --if-exists overwrite."
	}
	return e
}

// digestsOf returns the hex digests keyed by algorithm. Missing digests are empty strings.
func digestsOf(c *pb.Checksums) map[string]string {
	return map[string]string{
		"sha512": c.GetSha512(),
		"sha384": c.GetSha384(),
		"sha256": c.GetSha256(),
		"sha1":   c.GetSha1(),
		"md5":    c.GetMd5(),
	}
}
