package submit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/failure"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/session"
	"godwit/cmd/godwit/terminal"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/request"
)

// Existing results may be outdated: the server is asked with If-None-Match and If-Modified-Since
// whether the source has changed.

// clockSlack is how much later than the end of its transfer a file may have been modified, because
// file systems and clocks round.
const clockSlack = 2 * time.Second

// revalidate decides what is left to do after a completed download to the same destination.
func (q *acquirer) revalidate(ctx context.Context, last, want *pb.Transfer) (found acquired, over bool, err error) {
	inPlace, err := resultInPlace(q.s, ctx, last)
	if err != nil || !inPlace {
		return acquired{}, true, err
	}
	overwrite := want.GetIfExists() == pb.ExistsPolicy_OVERWRITE
	if right, err := matchesChecksum(ctx, q.s, last, want); err != nil || !right && overwrite {
		return acquired{}, true, err
	} else if !right {
		return acquired{}, false, wrongChecksum(want)
	}
	// The id follows from both ends.
	sameURL := strings.HasPrefix(last.GetId(), want.GetId())
	if sameURL && !overwrite && !locator.InStore(want.GetSource().GetUrl()) {
		return acquired{t: last, done: true}, false, nil
	}
	if !sameRemoteName(last, want) || modifiedSince(q.s, last) {
		return acquired{}, true, nil
	}
	etag, modified := validators(last)
	if etag == "" && modified == "" {
		return acquired{}, true, nil
	}
	answer, err := q.s.InspectSource(ctx, want, &pb.InspectSourceRequest{Etag: etag, LastModified: modified})
	if err != nil || !answer.GetUnchanged() {
		return acquired{}, true, ctx.Err() // the transfer will report the error
	}
	return acquired{t: last, done: true, unchanged: !sameURL || overwrite}, false, nil
}

func sameRemoteName(a, b *pb.Transfer) bool {
	return locator.RemoteName(a.GetSource().GetUrl()) == locator.RemoteName(b.GetSource().GetUrl())
}

// validators returns the ETag and Last-Modified headers of the last response.
func validators(t *pb.Transfer) (etag, modified string) {
	for _, h := range t.GetResponse().GetHeaders() {
		switch http.CanonicalHeaderKey(h.GetName()) {
		case "Etag":
			etag = h.GetValue()
		case "Last-Modified":
			modified = h.GetValue()
		}
	}
	return etag, modified
}

// localFile returns the path of the destination if the embedded node writes it, or "".
func localFile(s *session.Session, t *pb.Transfer) string {
	path, isFile := strings.CutPrefix(t.GetDestination().GetUrl(), "file://")
	if !isFile || !s.Embedded() {
		return ""
	}
	return path
}

// modifiedSince reports whether the result was modified after its transfer had ended.
func modifiedSince(s *session.Session, t *pb.Transfer) bool {
	info, err := os.Stat(localFile(s, t))
	return err == nil && info.ModTime().After(t.GetFinishTime().AsTime().Add(clockSlack))
}

func wrongChecksum(want *pb.Transfer) error {
	return &failure.Error{
		Code: string(errcode.Mismatch), Message: address.Printable(want.GetDestination().GetUrl()) + " is there, but does not have the checksum that was declared",
		Advice: "To fetch it again: add --if-exists overwrite.",
	}
}

// matchesChecksum reports whether the result of a completed transfer has the declared checksum, if there
// is one. A file of this machine is read; anything else only if the transfer has not checked it.
func matchesChecksum(ctx context.Context, s *session.Session, last, want *pb.Transfer) (bool, error) {
	declared := declaredChecksum(want.GetChecksums())
	if declared.Digits == "" {
		return true, nil
	}
	path := localFile(s, want)
	if checked := declaredChecksum(last.GetChecksums()); path == "" && checked.Algorithm == declared.Algorithm && checked.Digits != "" && !keptWhatExisted(last) {
		return checked == declared, nil
	}
	digits, err := digestOf(ctx, s, last, path, declared.Algorithm)
	return err == nil && declared.Digits == digits, err
}

// addDigest computes the wanted digest of a result that was there already, if its transfer has not.
func addDigest(ctx context.Context, s *session.Session, found, want *pb.Transfer) error {
	if want.GetDigest() == "" || found.GetChecksums().GetSha256() != "" {
		return nil
	}
	digits, err := digestOf(ctx, s, found, localFile(s, want), "sha256")
	if err != nil {
		return err
	}
	if found.Checksums == nil {
		found.Checksums = &pb.Checksums{}
	}
	found.Checksums.Sha256 = digits
	return nil
}

// digestOf reads the result of a transfer: the file at path or, if that is "", what the server has.
func digestOf(ctx context.Context, s *session.Session, t *pb.Transfer, path, algorithm string) (digits string, err error) {
	d := content.NewDigester(algorithm)
	if path == "" {
		if err := s.Cat(ctx, d, t.GetId(), 0); err != nil {
			return "", err
		}
	} else if err := readFile(path, d); err != nil {
		return "", failure.Unreadable(path, err)
	}
	sum, other := d.Sums()
	return sum + other, nil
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

// declaredChecksum returns the one checksum that a transfer declares, or has checked.
func declaredChecksum(c *pb.Checksums) content.Checksum {
	for name, digits := range map[string]string{"sha512": c.GetSha512(), "sha384": c.GetSha384(), "sha1": c.GetSha1(), "md5": c.GetMd5()} {
		if digits != "" {
			return content.Checksum{Algorithm: name, Digits: digits}
		}
	}
	return content.Checksum{Algorithm: "sha256", Digits: c.GetSha256()}
}

// keptWhatExisted reports whether a transfer has ended because of --if-exists skip.
func keptWhatExisted(t *pb.Transfer) bool {
	return t.GetSkipped() && t.GetIfExists() == pb.ExistsPolicy_SKIP
}

// inspectPatiently asks a server about its source, and asks again as often as a download would.
func (q *acquirer) inspectPatiently(ctx context.Context, want *pb.Transfer, what *pb.InspectSourceRequest) (*pb.InspectSourceResponse, error) {
	tries := int32(request.DefaultRetries)
	if want.Retries != nil {
		tries = want.GetRetries()
	}
	for failures := int32(1); ; failures++ {
		answer, err := q.s.InspectSource(ctx, want, what)
		refusal := (*client.Error)(nil)
		if err == nil || failures > tries || !errors.As(err, &refusal) || !errcode.Code(refusal.Code).Retryable() {
			return answer, err
		}
		pause := transfer.Backoff(int(failures), rand.Float64())
		why := terminal.Printable(refusal.Message) + " [" + refusal.Code + "]"
		q.note(fmt.Sprintf("%s waits: %s, next try in %s", progress.Name(want), why, terminal.ShortDuration(pause)))
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, withReason(context.Cause(ctx), want, why)
		}
	}
}

// checkForNewer handles --if-newer for a file that is no result of the same content: the server is
// asked whether the source is newer than the file.
func (q *acquirer) checkForNewer(ctx context.Context, last, want *pb.Transfer) (acquired, error) {
	path := localFile(q.s, want)
	if !q.onlyNewer || path == "" {
		return acquired{}, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return acquired{}, nil // there is no file to compare with
	}
	modified := info.ModTime().UTC()
	if remote, known := q.remoteTime(info, last, want); known {
		modified = remote
	}
	answer, err := q.inspectPatiently(ctx, want, &pb.InspectSourceRequest{LastModified: modified.Format(http.TimeFormat)})
	if err != nil {
		return acquired{}, fmt.Errorf("ask whether there is something newer: %w", err)
	}
	theirs, err := http.ParseTime(answer.GetLastModified())
	if !answer.GetUnchanged() && (err != nil || theirs.After(modified)) {
		return acquired{}, nil
	}
	want.Status, want.Skipped = pb.Transfer_COMPLETED, true
	want.Progress = &pb.Progress{BytesDone: info.Size()}
	return acquired{t: want, done: true, unchanged: true}, nil
}

// remoteTime returns the time that a file had on the server when the last transfer downloaded it. The
// time of the file itself is that of the download, and a newer version may be older than that.
func (q *acquirer) remoteTime(info os.FileInfo, last, want *pb.Transfer) (time.Time, bool) {
	if last.GetStatus() != pb.Transfer_COMPLETED || info.Size() != last.GetProgress().GetBytesDone() ||
		!sameRemoteName(last, want) || modifiedSince(q.s, last) {
		return time.Time{}, false
	}
	_, modified := validators(last)
	remote, err := http.ParseTime(modified)
	return remote, err == nil
}
