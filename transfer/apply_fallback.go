package transfer

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// FallbackKind identifies how a transfer works around a source's limitation.
type FallbackKind string

// The kinds of fallbacks.
const (
	// FallbackWhole requests the whole content in a single request without a range, because range
	// requests fail.
	FallbackWhole FallbackKind = "WHOLE"
	// FallbackConnections limits the transfer to the connections that are already open, because the server rejected an
	// additional one.
	FallbackConnections FallbackKind = "CONNECTIONS"
	// FallbackDownload streams the content through the node, because a server-side copy is unavailable.
	FallbackDownload FallbackKind = "DOWNLOAD"
	// FallbackDropped stops using a source that sent the wrong content and continues with the remaining sources.
	FallbackDropped FallbackKind = "DROPPED"
)

// Fallback is a limitation of a source that the transfer has adapted to.
type Fallback struct {
	Kind FallbackKind `record:"kind"`
	// Source is the index of the source (see State.SourceIndex).
	Source int `record:"source"`
	// Connections is the connection limit, or 0 for no limit.
	Connections int `record:"connections"`
	// Reason is the server's error.
	Reason string `record:"reason,text"`
}

// String explains the fallback to a user.
func (f Fallback) String() string {
	switch {
	case f.Kind == FallbackDownload:
		return "server-side copy unavailable, copying through the node: " + f.Reason
	case f.Kind == FallbackDropped:
		return fmt.Sprintf("dropped source %d due to wrong content: %s", f.Source+1, f.Reason)
	case f.Kind == FallbackWhole:
		return "range requests failed, falling back to a single request: " + f.Reason
	case f.Connections > 0:
		return fmt.Sprintf("server rejected additional connections, using at most %d: %s", f.Connections, f.Reason)
	}
	return "server rejected additional connections, continuing with the open ones: " + f.Reason
}

// maxResumeFailures is the number of consecutive failures to resume a download after which its partial data is
// discarded. Retrying can help, because the host name may resolve to several servers, and one of the others may have
// the matching version.
const maxResumeFailures = 2

// fallback returns the current source's fallback of the given kind, or nil if there is none.
func (s *State) fallback(kind FallbackKind) *Fallback {
	i := slices.IndexFunc(s.Fallbacks, func(f Fallback) bool { return f.Kind == kind && f.Source == s.SourceIndex })
	if i < 0 {
		return nil
	}
	return &s.Fallbacks[i]
}

// SourceScheme returns the scheme of the server that delivers the content: either the source in
// use, or the FTP server to which that source redirects.
func (s *State) SourceScheme() place.Scheme {
	if v := s.Gen.Validator; v.FromFileServer() {
		return place.SchemeOf(v.Resource)
	}
	return s.Server().Scheme()
}

// MaxConnections returns the connection limit for the current source, or 0 for automatic.
func (s *State) MaxConnections() int {
	most := cmp.Or(s.Spec.Connections, s.SourceScheme().Connections)
	if f := s.fallback(FallbackConnections); f != nil && f.Connections > 0 && (most == 0 || f.Connections < most) {
		most = f.Connections
	}
	return most
}

// fallBack records a fallback for the current source, replacing any earlier fallback of the same kind.
func (m *machine) fallBack(kind FallbackKind, connections int, why *errcode.Error) {
	others := slices.DeleteFunc(slices.Clone(m.Fallbacks), func(f Fallback) bool { return f.Kind == kind && f.Source == m.SourceIndex })
	m.Fallbacks = append(others, Fallback{
		Kind:        kind,
		Source:      m.SourceIndex,
		Connections: connections,
		Reason:      why.Message,
	})
}

// fewerConnections handles the failure of one connection while others still work. The transfer
// continues with the working connections.
func (m *machine) fewerConnections(ev FetchFailed) {
	switch {
	case ev.Err.Code.Class() != errcode.Transient || ev.Err.Code == errcode.Range:
		m.fallBack(FallbackConnections, ev.Active, ev.Err)
	case ev.Err.Status != 0 && m.fallback(FallbackConnections) == nil:
		m.fallBack(FallbackConnections, 0, ev.Err)
	}
}

// asksWhole reports whether the next request should omit the Range header. Some servers fail only range requests, so
// every other retry omits it.
func (m *machine) asksWhole() bool {
	if m.wantOffset() > 0 {
		return false
	}
	if m.Spec.MayGrow(m.Server()) || m.fallback(FallbackWhole) != nil {
		return true
	}
	if m.Err == nil || m.Err.Status < http.StatusBadRequest || m.intercepted(m.Err) {
		return false
	}
	failures := m.Failures
	if m.Outlasts(m.Err) {
		failures = m.Outages
	}
	return failures > 0 && failures%2 == 0
}

// askedWhole reports whether the last request had no Range header.
func (m *machine) askedWhole() bool {
	return m.openedWhole() || !m.Spec.OnlyReads()
}

// LoginRefused returns the time of the last request whose credentials were rejected by the server or a proxy. It
// returns the zero time if there is none, or if that request is being retried without a Range header.
func (s *State) LoginRefused() time.Time {
	for i, a := range slices.Backward(s.History) {
		if a.Err == nil || !rejectsLogin(a.Err) {
			continue
		}
		if i == len(s.History)-2 && !a.Whole && s.History[i+1].Whole {
			break
		}
		return a.Time
	}
	return time.Time{}
}

func rejectsLogin(err *errcode.Error) bool {
	return err.Code == errcode.Login || err.Code == errcode.ProxyAuth || err.Status == http.StatusUnauthorized
}

// partRefused reports whether a failed range request should be retried without a Range header. Partial data is kept
// until the source responds to the retry.
func (m *machine) partRefused(err *errcode.Error) bool {
	switch {
	case m.askedWhole():
		return false
	case errcode.IsMissing(err) && m.wantOffset() == 0:
		return false // a list may have thousands of dead links
	case err.Code == errcode.Range:
		return m.wantOffset() == 0 || m.hasFailedTooOften()
	case err.Status < http.StatusBadRequest, slices.Contains(m.Spec.Recoverable, err.Status), m.intercepted(err):
		return false
	case m.Outlasts(err): // only once, because each attempt would otherwise be two requests
		return m.Outages == max(m.Spec.Retries, 1) && m.resumesInVain()
	case err.Code.Class() == errcode.Transient:
		return m.Failures >= max(m.Spec.Retries, 1) && m.resumesInVain()
	}
	return true
}

// resumesInVain reports whether the download asks for the rest of the file, and got no further than before.
func (m *machine) resumesInVain() bool {
	return m.wantOffset() > 0 && m.transferredBytes() <= m.HighWater
}

// refusesParts reports whether err means that the server responded to a range request but did not send the requested
// range.
func refusesParts(err *errcode.Error) bool {
	return err.Status != 0 || slices.Contains([]errcode.Code{errcode.RangeIgnored, errcode.Range, errcode.OtherCopy}, err.Code)
}

// requestWhole requests the whole content because a request for a range failed.
func (m *machine) requestWhole(err *errcode.Error) {
	m.Err = err
	m.do(Halt{})
	m.request(true)
}

// hasFailedTooOften reports whether the source has failed so many times in a row without progress that the partial data
// should be discarded.
func (m *machine) hasFailedTooOften() bool {
	return m.Failures >= max(1, min(maxResumeFailures, m.Spec.Retries)) && m.transferredBytes() <= m.HighWater
}

// answeredWhole corrects ev.Ranges, which tells whether the source supports range requests. If the source rejected a
// range request but answered one without a Range header, it is assumed not to support ranges, even if the response
// advertises them.
func (m *machine) answeredWhole(ev *Opened) {
	ev.Ranges = ev.Ranges && !m.Spec.MayGrow(m.Server())
	if !m.askedWhole() || m.fallback(FallbackWhole) != nil || m.Err == nil {
		ev.Ranges = ev.Ranges && m.fallback(FallbackWhole) == nil
		return
	}
	refused := m.Err.Status >= http.StatusBadRequest
	causedByRange := m.Err.Code.Class() == errcode.Permanent || !ev.Ranges
	if m.Err.Code == errcode.Range || (refused && causedByRange) {
		ev.Ranges = false
		m.fallBack(FallbackWhole, 0, m.Err)
	}
}
