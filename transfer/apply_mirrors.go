package transfer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/transfer/errcode"
)

// This file chooses among a download's sources: the primary URL and its mirrors.

func (m *machine) sourceCount() int { return 1 + len(m.Spec.Mirrors) }

func isDrop(f Fallback) bool { return f.Kind == FallbackDropped }

// dropped reports whether a source has sent the wrong content.
func (s *State) dropped(source int) bool {
	return slices.ContainsFunc(s.Fallbacks, func(f Fallback) bool { return isDrop(f) && f.Source == source })
}

// CombinedSources returns the URLs from which the parts are fetched at the same time, beginning with the current source,
// or nil if only that source is used.
func (s *State) CombinedSources() []string {
	if urls := s.combinableSources(); s.Gen.Mixed && len(urls) > 1 {
		return urls
	}
	return nil
}

// combinableSources returns the current source and the later ones that can share the current generation with it. That
// needs a declared checksum, and no reader who gets bytes before it is verified. After a mismatch, which counts as a
// change, the sources are tried one at a time, because only that shows which of them is wrong.
func (s *State) combinableSources() []string {
	spec := &s.Spec
	isVerified := spec.HasChecksum() && s.Changes == 0 && !spec.RandomAccess && !isPiped(spec)
	hasParts := s.Gen.Resumable && s.Gen.Plan.Count() > 1
	isParallel := s.MaxConnections() != 1 && !s.HashesOnTheFly() && !s.Traits.InOrder
	isHTTP := s.SourceScheme().TakesHTTPOptions()
	if !isVerified || !hasParts || !isParallel || !isHTTP {
		return nil
	}
	urls := []string{s.Server().URL()}
	for i, mirror := range spec.Mirrors {
		if source := i + 1; source > s.SourceIndex && !s.dropped(source) && mirror.Scheme().TakesHTTPOptions() {
			urls = append(urls, mirror.URL())
		}
	}
	return urls
}

// usableSources returns the number of sources that are not dropped.
func (m *machine) usableSources() int {
	n := m.sourceCount()
	for _, f := range m.Fallbacks {
		if isDrop(f) {
			n--
		}
	}
	return n
}

// followingSource returns the next source that is not dropped, wrapping around after the last.
func (m *machine) followingSource() int {
	for step := 1; step < m.sourceCount(); step++ {
		if next := (m.SourceIndex + step) % m.sourceCount(); !m.dropped(next) {
			return next
		}
	}
	return m.SourceIndex
}

func (m *machine) nextSource() { m.SourceIndex = m.followingSource() }

// switchSource continues with the next source, without a backoff.
func (m *machine) switchSource(err *errcode.Error) {
	m.Err = err
	m.nextSource()
	m.halt()
	m.queue(time.Time{})
}

// retrySources handles a transient error from a source. It counts a failure and backs off only after every mirror has
// been tried, because a long mirror list may begin with many that are down.
func (m *machine) retrySources(err *errcode.Error) {
	m.noteProgress()
	if m.Failures == 0 && m.followingSource() > m.SourceIndex {
		m.switchSource(err)
		return
	}
	m.retryLater(err, m.Spec.Retries)
}

// dropSource stops using the current source, because its content has the wrong size or checksum. If
// discard is true, the stored bytes came from this source and are dropped too. The transfer fails
// if no other source is left.
func (m *machine) dropSource(err *errcode.Error, discard bool) {
	if m.usableSources() == 1 && !m.dropped(m.SourceIndex) {
		m.end(PhaseFailed, err)
		return
	}
	m.fallBack(FallbackDropped, 0, err)
	if discard {
		m.do(Halt{})
		m.dropGeneration()
		m.Failures = 0
		m.HighWater = 0
		m.SourcesTried = 0
	}
	m.switchSource(err)
}

// leavesFirstSource reports whether to discard the partial data and download everything again from a mirror that cannot
// resume it. This is done if the original source is unlikely to deliver the rest and there is a declared checksum to
// verify the mirror's content.
func (m *machine) leavesFirstSource() bool {
	return m.Spec.HasChecksum() && m.firstSourceLost()
}

// firstSourceLost reports whether the source that supplied the partial data is unlikely to deliver the rest.
func (m *machine) firstSourceLost() bool {
	return m.Gen.Source == sourceReplaced || m.SourcesTried > 0 || m.dropped(m.Gen.Source) || m.Failures > m.Spec.Retries/2
}

// isUnprovenCopy reports whether ev would resume the download from a different source that cannot be verified to have
// the same version, because there is no declared checksum and no comparable validator. Only the size is known to match.
func (m *machine) isUnprovenCopy(ev *Opened) bool {
	resumesElsewhere := ev.Offset > 0 && m.SourceIndex != m.Gen.Source
	verifiable := m.Spec.HasChecksum() || m.Gen.Validator.Comparable(ev.Validator)
	return resumesElsewhere && !verifiable
}

// onUnprovenCopy handles a response from a mirror that cannot be verified to have the same version as the partial data.
// It restarts the download from that mirror, unless the original source may still deliver the rest.
func (m *machine) onUnprovenCopy() {
	if m.firstSourceLost() {
		m.onChanged(nil)
		return
	}
	m.retrySources(errcode.Errorf(errcode.SourceChanged, "cannot verify that the mirror matches the first source: no matching ETag or modification time"))
}

// withDroppedSources extends the error of a failed download with a note that other sources had the
// wrong content. If the remaining sources have failed, the error becomes a checksum mismatch, as it
// would be without mirrors.
func (m *machine) withDroppedSources(err *errcode.Error) *errcode.Error {
	first := slices.IndexFunc(m.Fallbacks, isDrop)
	if first < 0 || err == nil {
		return err
	}
	told := *err
	told.Message += fmt.Sprintf(" (%d of %d sources were dropped due to wrong content)", m.sourceCount()-m.usableSources(), m.sourceCount())
	if m.Spec.HasChecksum() && concernsSource(err.Code) {
		told.Code = errcode.Mismatch
		told.Status = 0
	}
	return &told
}

// concernsSource reports whether an error code describes a source, or the network path to a source.
func concernsSource(code errcode.Code) bool {
	area, _, _ := strings.Cut(string(code), ".")
	return slices.Contains([]string{"source", "size", "http", "redirect", "net", "dns", "tls", "login", "ssh", "proxy"}, area)
}
