package explain

import (
	"fmt"
	"time"

	"github.com/dustin/go-humanize"

	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/scheduling/admission"
	"godwit/transfer"
	"godwit/transfer/request"
)

// limitedBy is the prefix of the message that names a transfer's bottleneck.
const limitedBy = "the speed is limited by "

// progress describes the progress of a running transfer.
type progress struct {
	fetch.BottleneckReport
	// Host is the server's host.
	Host string
	// InFlight is the number of bytes that have been transferred but are not stored yet.
	InFlight int64
	// Gate names the host limit that requests are waiting on, or is "".
	Gate string
}

// sentences describes the speed of the transfer and the limiting factor.
func (r progress) sentences(s *transfer.State) []string {
	upload := s.Spec.Direction == request.Upload
	status := "the transfer is running"
	if upload {
		status = sending(s)
	}
	if r.Leader != "" {
		return []string{status + " and copying data from transfer " + r.Leader + ", which is downloading the same URL"}
	}
	if r.Limit == fetch.LimitUnknown && r.Gate != "" {
		return []string{status, limitedBy + r.Gate}
	}
	if r.Limit == fetch.LimitUnknown {
		return []string{status}
	}
	limit := limitedBy + r.limit(s)
	if upload {
		return []string{status, "the upload speed is " + r.speed(s), limit}
	}
	return []string{status + ": " + r.speed(s), limit}
}

func (r progress) speed(s *transfer.State) string {
	text := humanize.IBytes(uint64(max(r.PerSecond, 0))) + "/s over " + connections(r.Connections)
	left := s.Size() - s.Done() - r.InFlight
	if s.Size() < 0 || left <= 0 || r.PerSecond <= 0 {
		return text
	}
	const year = 365 * 24 * 60 * 60
	seconds := min(left/r.PerSecond+1, year)
	return text + ", about " + (time.Duration(seconds) * time.Second).String() + " left"
}

func connections(n int) string {
	if n == 1 {
		return "1 connection"
	}
	return fmt.Sprintf("%d connections", n)
}

// limit describes the transfer's bottleneck and suggests a remedy.
func (r progress) limit(s *transfer.State) string {
	upload := s.Spec.Direction == request.Upload
	server := "the server " + r.Host + " or the network path to it"
	switch {
	case r.Limit == fetch.Rate && s.Spec.RateSchedule != "":
		return "the transfer's rate schedule " + s.Spec.RateSchedule + " (--limit-rate)"
	case r.Limit == fetch.Rate:
		return "the transfer's rate limit of " + humanize.IBytes(uint64(s.Spec.RateLimit)) + "/s (--limit-rate)"
	case r.Limit == fetch.Link:
		return admission.DescribeLink(r.Link, &s.Spec)
	case r.Gate != "":
		return r.Gate
	case r.Limit == fetch.Connections && s.MaxConnections() > 0 && r.Connections >= s.MaxConnections():
		return server + "; more connections may help (--connections)"
	case r.Limit == fetch.Connections:
		return "the number of connections to " + r.Host + ", which all transfers share (--host-connections)"
	case (r.Limit == fetch.Source) != upload:
		return server
	case upload:
		return "the source storage"
	}
	return "the destination storage"
}
