package transfer

import (
	"cmp"
	"time"
)

// skipSleep keeps time asleep from counting toward the retry period or the attention deadline; see package clock.
func (m *machine) skipSleep() {
	hasTimeLimit := !m.FailingSince.IsZero() || !m.AttentionDeadline.IsZero()
	if m.Phase.Terminal() || !hasTimeLimit {
		return
	}
	missed := m.c.Gaps.Missed(m.Updated, cmp.Or(m.WakeAt(), m.NotBefore), m.c.Now)
	if missed == 0 {
		return
	}
	for _, t := range []*time.Time{&m.FailingSince, &m.AttentionDeadline} {
		if !t.IsZero() {
			*t = t.Round(0).Add(missed)
		}
	}
	m.Updated = m.c.Now
	m.persist()
}
