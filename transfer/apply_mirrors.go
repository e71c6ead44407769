package transfer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/transfer/errcode"
)

// The choice among the sources of a download: the first URL and its mirrors.

func (m *machine) sourceCount() int { return 1 + len(m.Spec.Mirrors) }

func isDrop(f Fallback) bool { return f.Kind == FallbackDropped }

// dropped reports whether a source has sent the wrong content.
func (m *machine) dropped(source int) bool {
	return slices.ContainsFunc(m.Fallbacks, func(f Fallback) bool { return isDrop(f) && f.Source == source })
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

// retrySources handles a transient error of a source. Failures count, and cause a backoff, only
// after each mirror has had its turn: a long list may begin with many mirrors that are down.
func (m *machine) retrySources(err *errcode.Error) {
	if m.noteProgress(); m.Failures == 0 && m.followingSource() > m.SourceIndex {
		m.switchSource(err)
		return
	}
	m.retryLater(err, m.Spec.Retries)
}

// dropSource stops using the source, because its content has the wrong size or checksum. Discard
// means that the stored bytes came from this source. The transfer fails if no other source is left.
func (m *machine) dropSource(err *errcode.Error, discard bool) {
	if m.usableSources() == 1 && !m.dropped(m.SourceIndex) {
		m.end(PhaseFailed, err)
		return
	}
	m.fallBack(FallbackDropped, 0, err)
	if discard {
		m.do(Halt{})
		m.dropGeneration()
		m.Failures, m.HighWater, m.SourcesTried = 0, 0, 0
	}
	m.switchSource(err)
}

// leavesFirstSource reports whether to restart from a mirror whose response cannot be joined to the
// stored bytes, because the source of those bytes is unlikely to deliver the rest. It requires a
// checksum that verifies the mirror's content.
func (m *machine) leavesFirstSource() bool {
	return m.Spec.HasChecksum() && m.firstSourceLost()
}

// firstSourceLost reports whether the source of the stored bytes is not likely to deliver the rest.
func (m *machine) firstSourceLost() bool {
	return m.Gen.Source == sourceReplaced || m.SourcesTried > 0 || m.dropped(m.Gen.Source) || m.Failures > m.Spec.Retries/2
}

// isUnprovenCopy reports whether another source offers the rest of the content, and only the size
// suggests that the source has the version of the stored bytes.
func (m *machine) isUnprovenCopy(ev *Opened) bool {
	return ev.Offset > 0 && m.SourceIndex != m.Gen.Source && !m.Spec.HasChecksum() && !m.Gen.Validator.Comparable(ev.Validator)
}

// onUnprovenCopy starts over with the source in use, unless the first source may still deliver the rest.
func (m *machine) onUnprovenCopy() {
	if m.firstSourceLost() {
		m.onChanged(nil)
		return
	}
	m.retrySources(errcode.Errorf(errcode.SourceChanged, "a mirror has no ETag or date that shows that it has the same file as the first source"))
}

// withDroppedSources adds to the error of a failed download that other sources had the wrong content.
// If the remaining sources have failed, the download ends with a checksum mismatch, as it does without
// mirrors.
func (m *machine) withDroppedSources(err *errcode.Error) *errcode.Error {
	first := slices.IndexFunc(m.Fallbacks, isDrop)
	if first < 0 || err == nil {
		return err
	}
	told := *err
	told.Message += fmt.Sprintf(" (%d of the %d sources had been dropped for wrong content)", m.sourceCount()-m.usableSources(), m.sourceCount())
	if m.Spec.HasChecksum() && concernsSource(err.Code) {
		told.Code, told.Status = errcode.Mismatch, 0
	}
	return &told
}

// concernsSource reports whether an error code describes a source, or the network path to a source.
func concernsSource(code errcode.Code) bool {
	area, _, _ := strings.Cut(string(code), ".")
	return slices.Contains([]string{"source", "size", "http", "redirect", "net", "dns", "tls", "login", "ssh", "proxy"}, area)
}
