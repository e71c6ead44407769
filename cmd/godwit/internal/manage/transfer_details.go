package manage

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// accountText returns an endpoint's remote, or else its S3 server or profile. It returns "" if there is none.
func accountText(end *pb.Endpoint) string {
	switch {
	case end.GetRemote() != "":
		return "remote " + end.GetRemote()
	case end.GetS3().GetEndpoint() == "" && end.GetS3().GetProfile() != "":
		return "profile " + end.GetS3().GetProfile()
	}
	return end.GetS3().GetEndpoint()
}

// transferDetails prints a transfer's details, one property per line.
func transferDetails(w io.Writer, t *pb.Transfer, now time.Time) {
	cli.PrintProperties(w, [][2]string{
		{"id", t.GetId()},
		{"status", progress.StatusLine(t, now)},
		{"warning", progress.WarningText(t.GetWarnings())},
		{"direction", progress.Direction(t)},
		{"source", sourceText(t)},
		{"source at", accountText(t.GetSource())},
		{"source limits", cli.HostLimitsText(t.GetSource().GetHostLimits())},
		{"destination", cmp.Or(t.GetDestinationFile(), t.GetDestination().GetUrl())},
		{"destination at", accountText(t.GetDestination())},
		{"destination limits", cli.HostLimitsText(t.GetDestination().GetHostLimits())},
		{"progress", strings.TrimSpace(progress.Percent(t) + " " + progress.Amount(t))},
		{"node", ownerText(t)},
		{"attempts", fmt.Sprintf("%d, %s", t.GetAttempts(), cli.Counted(int(t.GetProgress().GetRestarts()), "restart", "restarts"))},
		{"priority", strings.ToLower(t.GetPriority().String())},
		{"sync", t.GetSync()},
		{"group", t.GetGroup()},
		{"completion group", t.GetCompletionGroup()},
		{"protocol", protocolText(t.GetUpload())},
		{"response", answerText(t)},
		{"response body", answerBody(t)},
		{"may have arrived twice", yes(t.GetUpload().GetMaybeDuplicate())},
		{"session expires", cli.Stamp(t.GetUpload().GetExpireTime())},
		{"checksums", strings.Join(progress.Checksums(t), " ")},
		{"labels", cli.JoinLabels(t.GetLabels())},
		{"created", cli.Stamp(t.GetCreateTime())},
		{"updated", cli.Stamp(t.GetUpdateTime())},
		{"finished", cli.Stamp(t.GetFinishTime())},
		{"acknowledged", cli.Stamp(t.GetAcknowledgeTime())},
		{"created by", cli.CallerText(t.GetCreatedBy(), t.GetCreatedByUser())},
		{"canceled by", strings.TrimSpace(cli.CallerText(t.GetCanceledBy(), t.GetCanceledByUser()) + " " + t.GetCancelReason())},
		{"body", t.GetBodySource().GetUrl()},
		{"resolver", t.GetResolver().GetUrl()},
		{"webhook", t.GetWebhook().GetUrl()},
		{deadlineLabel(t), cli.Stamp(t.GetAttentionDeadline())},
		{"etag", t.GetEtag()},
	})
	// A terminal shows the timeline, which has the same information as the attempt table except for the URLs. Print the
	// table there only if several URLs were used.
	if !cli.IsTerminal(w) || usedSeveralURLs(t.GetAttemptHistory()) {
		attemptTable(w, t.GetAttemptHistory())
	}
	if cli.IsTerminal(w) || hasMoved(t) {
		printTimeline(w, t)
	}
}

func usedSeveralURLs(history []*pb.Attempt) bool {
	return slices.ContainsFunc(history, func(a *pb.Attempt) bool { return a.GetUrl() != history[0].GetUrl() })
}

func deadlineLabel(t *pb.Transfer) string {
	if session.WouldHaveFailed(t) {
		return "retried until"
	}
	return "fails unless resumed by"
}

// attemptTable shows the last requests to the source, oldest first.
func attemptTable(w io.Writer, history []*pb.Attempt) {
	if len(history) == 0 {
		return
	}
	tb := &cli.TextTable{}
	tb.AddTitles("TIME", "NODE", "STATUS", "FROM", "URL", "ERROR")
	for _, a := range history {
		status := "-"
		if a.GetStatusCode() != 0 {
			status = fmt.Sprint(a.GetStatusCode())
		}
		tb.Add(cli.Stamp(a.GetTime()), a.GetNode(), status, fmt.Sprint(a.GetOffset()), a.GetUrl(), a.GetError().GetCode())
	}
	fmt.Fprintln(w)
	tb.Print(w)
}

func ownerText(t *pb.Transfer) string {
	if t.GetOwner().GetNode() == "" {
		return ""
	}
	return fmt.Sprintf("%s (epoch %d)", t.GetOwner().GetNode(), t.GetOwner().GetEpoch())
}

func answerText(t *pb.Transfer) string {
	r := t.GetResponse()
	if r.GetStatusCode() == 0 {
		return ""
	}
	resumable := "not resumable"
	if r.GetResumable() {
		resumable = "resumable"
	}
	return fmt.Sprintf("%d from %s, %s", r.GetStatusCode(), r.GetActualUrl(), resumable)
}

// sourceText describes the source of a transfer. For a form it names the parts.
func sourceText(t *pb.Transfer) string {
	parts := t.GetUpload().GetForm().GetParts()
	if len(parts) == 0 {
		return t.GetSource().GetUrl()
	}
	var names []string
	for _, p := range parts {
		name := p.GetName()
		if source := p.GetSource().GetUrl(); source != "" {
			name += "=@" + source
		}
		names = append(names, name)
	}
	return "a form: " + strings.Join(names, ", ")
}

// protocolText describes an upload's protocol and why it was chosen.
func protocolText(u *pb.Upload) string {
	if u.GetChosenProtocol() != "" && u.GetChosenReason() != "" {
		return u.GetChosenProtocol() + ", because " + u.GetChosenReason()
	}
	return cmp.Or(u.GetChosenProtocol(), u.GetProtocol())
}

// answerBody describes how much of the server's response to an upload can still be read.
func answerBody(t *pb.Transfer) string {
	r := t.GetResponse()
	if r.GetBodyBytes() == 0 {
		return ""
	}
	text := cli.HumanBytes(r.GetBodyBytes()) + ", see godwit transfer cat"
	if r.GetBodyTruncated() {
		text = "the first " + text
	}
	return text
}

func yes(b bool) string {
	if b {
		return "yes"
	}
	return ""
}
