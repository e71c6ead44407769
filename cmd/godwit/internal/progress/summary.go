package progress

import (
	"fmt"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// Unchanged is the result for a file that its source confirmed.
const Unchanged = "unchanged on the server"

// Summary returns the result line for the completed transfer t. first is the transfer's state when the command found or
// created it, and elapsed is the command's duration.
func Summary(first, t *pb.Transfer, elapsed time.Duration) string {
	size := t.GetProgress().GetBytesDone()
	words := []string{ShortSummary(t)}
	if t.GetSkipped() && t.GetKeepIdentical() {
		return strings.Join(append(words, "skipped: already exists with the same content"), "  ")
	}
	if t.GetSkipped() && t.GetIfExists() != pb.ExistsPolicy_SKIP && t.GetAttempts() > 0 {
		return strings.Join(append(words, Unchanged), "  ")
	}
	if t.GetSkipped() {
		return strings.Join(append(words, "skipped: already exists"), "  ")
	}
	if t.GetDirection() == pb.Transfer_UPLOAD && t.GetResponse() != nil { // SFTP has no status codes
		words = append(words, answerText(t))
	}
	kept := ResumedAt(first, t)
	words = append(words, TimeAndRate(elapsed, size-kept))
	if kept > 0 {
		words = append(words, "resumed at "+cli.HumanBytes(kept))
	}
	if n := t.GetAttempts() - earlierAttempts(first) - 1; n > 0 {
		words = append(words, cli.Counted(int(n), "retry", "retries"))
	}
	if n := t.GetProgress().GetRestarts(); n > 0 {
		words = append(words, cli.Counted(int(n), "restart", "restarts"))
	}
	if t.GetUpload().GetMaybeDuplicate() {
		words = append(words, "may have arrived twice")
	}
	words = append(words, Verb(t)+" from "+actualSource(t))
	return strings.Join(words, "  ")
}

// earlierAttempts returns the number of attempts that a transfer made before this command started. If the transfer is
// running and has no data yet, its current attempt is attributed to this command.
func earlierAttempts(first *pb.Transfer) int32 {
	if first.GetStatus() == pb.Transfer_RUNNING && first.GetProgress().GetBytesDone() == 0 {
		return max(first.GetAttempts()-1, 0)
	}
	return first.GetAttempts()
}

// ListSummary counts the results of a list of transfers.
type ListSummary struct {
	// Verb describes what was done with the files; see [Verb].
	Verb string
	// Moved is the number of files that this command transferred, and Kept is the number that were already in place.
	Moved, Kept, Failed   int
	MovedBytes, KeptBytes int64
	// Unfinished counts the files left incomplete by an interruption.
	Unfinished int
	// ResumedBytes is the part of MovedBytes that earlier commands transferred.
	ResumedBytes int64
}

// String returns a line like "5/6 files, 1 failed, 3.1 GiB: 2 downloaded (1.0 GiB), 3 kept".
func (s ListSummary) String() string {
	files := fmt.Sprintf("%d/%d files", s.Moved+s.Kept, s.Moved+s.Kept+s.Failed+s.Unfinished)
	moved := fmt.Sprintf("%d %s", s.Moved, s.Verb)
	switch {
	case s.ResumedBytes > 0:
		moved += fmt.Sprintf(" (%s, resumed at %s)", cli.HumanBytes(s.MovedBytes), cli.HumanBytes(s.ResumedBytes))
	case s.Moved > 0 && s.Kept > 0:
		moved += " (" + cli.HumanBytes(s.MovedBytes) + ")"
	}
	files = cli.JoinParts(files, cli.CountedIf(s.Failed, "failed"), cli.CountedIf(s.Unfinished, "unfinished"))
	return fmt.Sprintf("%s: %s, %d kept", cli.JoinParts(files, cli.HumanBytes(s.MovedBytes+s.KeptBytes)), moved, s.Kept)
}

// answerText formats the status of an upload's last response, with its URL if that differs from the destination.
func answerText(t *pb.Transfer) string {
	r := t.GetResponse()
	text := fmt.Sprintf("response %d", r.GetStatusCode())
	if url := r.GetActualUrl(); url != "" && cli.ShownPlace(url) != Destination(t) {
		text += " from " + cli.ShownPlace(url)
	}
	return text
}

// Checksums returns the transfer's SHA-256 as "sha256:HEX", or nil if it was not computed.
func Checksums(t *pb.Transfer) []string {
	if s := t.GetChecksums().GetSha256(); s != "" {
		return []string{"sha256:" + s}
	}
	return nil
}

// TimeAndRate returns the elapsed time and the average rate.
func TimeAndRate(elapsed time.Duration, fetched int64) string {
	text := cli.ShortDuration(elapsed)
	if elapsed < time.Minute {
		text = fmt.Sprintf("%.1fs", elapsed.Seconds())
	}
	if seconds := elapsed.Seconds(); seconds > 0 && fetched > 0 {
		text += fmt.Sprintf(" (%s/s)", cli.HumanBytes(int64(float64(fetched)/seconds)))
	}
	return text
}

// ShortSummary is like [Summary], but omits the time, rate and retries. It is used for transfers that this command did
// not run.
func ShortSummary(t *pb.Transfer) string {
	words := append([]string{Destination(t), cli.HumanBytes(t.GetProgress().GetBytesDone())}, Checksums(t)...)
	return strings.Join(words, "  ")
}
