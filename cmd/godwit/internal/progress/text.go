package progress

import (
	"fmt"
	"math"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Name returns a short name for a transfer: the last segment of its destination. For an upload it
// uses the source instead, unless there is none or the source was spooled.
func Name(t *pb.Transfer) string {
	at := t.GetDestination().GetUrl()
	if source := t.GetSource().GetUrl(); source != "" && t.GetDirection() == pb.Transfer_UPLOAD && !t.GetUpload().GetSpooled() {
		at = source
	}
	return cli.Printable(path.Base(place.Literal(at)))
}

// Direction returns the direction of a transfer as one word.
func Direction(t *pb.Transfer) string { return translate.Kind(t) }

// Verb returns the past-tense verb for a transfer's direction, such as "uploaded".
func Verb(t *pb.Transfer) string { return verbs[Direction(t)] }

var verbs = map[string]string{
	"download": "downloaded",
	"upload":   "uploaded",
	"copy":     "copied",
	"move":     "moved",
}

// Source formats a transfer's source for display.
func Source(t *pb.Transfer) string {
	switch {
	case t.GetUpload().GetForm() != nil:
		return "(form)"
	case t.GetUpload().GetSpooled():
		return "(stream)"
	}
	return cli.ShownPlace(t.GetSource().GetUrl())
}

// actualSource is like [Source], but for a completed transfer. If the transfer has mirrors, its main source may have
// been down, so it lists the sources that actually delivered the content.
func actualSource(t *pb.Transfer) string {
	if len(t.GetMirrors()) == 0 || len(t.GetAttemptHistory()) == 0 {
		return Source(t)
	}
	var sources []string
	storedLater := int64(math.MaxInt64)
	for _, a := range slices.Backward(t.GetAttemptHistory()) {
		stored := a.GetOffset() + a.GetLaterBytes()
		if stored >= storedLater { // this request contributed no data that was kept
			continue
		}
		storedLater = stored
		if source := cli.ShownPlace(a.GetUrl()); !slices.Contains(sources, source) {
			sources = slices.Insert(sources, 0, source)
		}
		if a.GetStatusCode() == http.StatusOK { // the server sent the whole file, ignoring any range
			break
		}
	}
	return strings.Join(sources, " and ")
}

// Destination formats a transfer's destination file for display.
func Destination(t *pb.Transfer) string { return cli.ShownPlace(translate.DestinationFile(t)) }

// ResumedAt returns the offset at which a transfer resumed, given its first and last observed states. It returns 0 if
// the transfer restarted from the beginning in between.
func ResumedAt(first, last *pb.Transfer) int64 {
	if last.GetProgress().GetRestarts() > first.GetProgress().GetRestarts() {
		return 0
	}
	return first.GetProgress().GetBytesDone()
}

// Amount formats a transfer's progress, such as "450.0 MiB/1.0 GiB". The total is omitted if it is unknown.
func Amount(t *pb.Transfer) string {
	done := cli.HumanBytes(Position(t))
	if size := Total(t); size >= 0 {
		return done + "/" + cli.HumanBytes(size)
	}
	return done
}

// Percent formats a transfer's progress, such as " 45%". The result is blank if the size is unknown.
func Percent(t *pb.Transfer) string {
	size := Total(t)
	switch {
	case size < 0:
		return "    "
	case Position(t) >= size && t.GetStatus() != pb.Transfer_COMPLETED && place.SchemeOf(t.GetDestination().GetUrl()).HasBuckets():
		return " 99%" // the store may still reject the object
	case size == 0:
		return "100%"
	}
	return fmt.Sprintf("%3d%%", min(Position(t)*100/size, 100))
}

func rateText(m *meter) string {
	if !m.known {
		return "-"
	}
	return cli.HumanBytes(int64(m.rate)) + "/s"
}

func etaText(m *meter, total int64) string {
	left := m.remaining(total)
	if left < 0 {
		return ""
	}
	return "ETA " + cli.ShortDuration(left)
}

// Pace formats the rate and ETA, such as "1.5 MiB/s, ETA 3m20s", of a job that advanced from one byte position to
// another since the given time.
func Pace(since time.Time, from, to, total int64) string {
	m := meter{at: since, position: min(from, to)}
	m.observe(time.Now(), to)
	return cli.JoinParts(rateText(&m), etaText(&m, total))
}

// answerDue returns a status text if an upload has sent all its data and is waiting for the response, and "" otherwise.
func answerDue(t *pb.Transfer) string {
	n := Total(t)
	isSent := n > 0 && Position(t) >= n
	isUploading := t.GetDirection() == pb.Transfer_UPLOAD && t.GetStatus() == pb.Transfer_RUNNING
	if isUploading && isSent {
		return "waiting for response"
	}
	return ""
}

// StatusText returns a transfer's status, with the reasons if it is paused.
func StatusText(t *pb.Transfer) string {
	s := strings.ToLower(t.GetStatus().String())
	if t.GetStatus() == pb.Transfer_PAUSED {
		var reasons []string
		for _, r := range t.GetPauseReasons() {
			reasons = append(reasons, pauseText(t, r))
		}
		s += " (" + strings.Join(reasons, ", ") + ")"
	}
	return s
}

// pauseText returns a short description of a pause reason.
func pauseText(t *pb.Transfer, reason pb.Transfer_PauseReason) string {
	switch {
	case reason == pb.Transfer_APPLICATION:
		return "by user"
	case reason == pb.Transfer_COSTED_NETWORK:
		return "metered link"
	case reason == pb.Transfer_RECOVERABLE_ERROR:
		return "needs attention"
	case reason == pb.Transfer_SYSTEM_POLICY && t.GetWaitReason() == "":
		return "interrupted"
	case reason == pb.Transfer_SYSTEM_POLICY:
		return "waiting"
	}
	return strings.ReplaceAll(strings.ToLower(reason.String()), "_", " ")
}

// CodeMisleads reports whether an SFTP or FTP transfer failed with an HTTP error code. These protocols reuse the HTTP
// codes, which could confuse the user.
func CodeMisleads(t *pb.Transfer) bool {
	source := place.SchemeOf(t.GetSource().GetUrl())
	destination := place.SchemeOf(t.GetDestination().GetUrl())
	usesServer := source.HasHost() || destination.HasHost()
	usesHTTP := source.OverHTTP() || destination.OverHTTP()
	return strings.HasPrefix(t.GetError().GetCode(), "http.") && usesServer && !usesHTTP
}

// Reason returns why a transfer is waiting or failed, or "".
func Reason(t *pb.Transfer) string {
	if why := t.GetWaitReason(); why != "" {
		return why
	}
	if CodeMisleads(t) {
		return cli.Printable(t.GetError().GetMessage())
	}
	return ErrorText(t.GetError())
}

// retryText describes when a waiting transfer will be retried, or returns "".
func retryText(t *pb.Transfer, now time.Time) string {
	waits := t.GetStatus() == pb.Transfer_QUEUED || t.GetStatus() == pb.Transfer_PAUSED
	if !waits || t.GetRetryTime() == nil || t.GetWaitReason() != "" { // the wait reason includes the retry time
		return ""
	}
	wait := t.GetRetryTime().AsTime().Sub(now)
	if wait < time.Second {
		return ""
	}
	return "next try in " + cli.ShortDuration(wait)
}

// StatusLine returns a one-line summary of a transfer, for notes and plain logs.
func StatusLine(t *pb.Transfer, now time.Time) string {
	if hasStaleError(t) {
		return cli.JoinParts(StatusText(t), t.GetWaitReason())
	}
	return statusWithError(t, now)
}

// statusWithError is like [StatusLine], but always includes the error. Use it when the error is known to be new.
func statusWithError(t *pb.Transfer, now time.Time) string {
	return cli.JoinParts(StatusText(t), Reason(t), retryText(t, now))
}

// hasStaleError reports whether a transfer's error predates its current attempt or a manual retry. Showing such an
// error would suggest a new failure.
func hasStaleError(t *pb.Transfer) bool {
	retried := t.GetStatus() == pb.Transfer_QUEUED && t.GetRetryTime() == nil
	isTryingAgain := retried || t.GetStatus() == pb.Transfer_RUNNING
	return isTryingAgain && t.GetAttention() == nil
}

// ErrorText formats an error as "message [code]", or returns "" if there is none.
func ErrorText(e *pb.Error) string {
	if e.GetCode() == "" {
		return ""
	}
	return cli.Printable(e.GetMessage() + " [" + e.GetCode() + "]")
}

// WarningText formats warnings as one line, or returns "" if there are none.
func WarningText(warnings []*pb.Error) string {
	texts := make([]string, len(warnings))
	for i, w := range warnings {
		texts[i] = ErrorText(w)
	}
	return strings.Join(texts, "; ")
}
