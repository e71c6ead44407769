package systemtest

import (
	"fmt"
	"strings"
	"time"

	"godwit/actors/internal/scheduling/admission"
	"godwit/transfer/link"
)

// SetLink configures l as the only network link. It names the link "lte", gives it the timetable in UTC, and sets its
// default rates to unlimited.
func (b *Bubble) SetLink(links *admission.Links, l link.Link, timetable string) {
	b.Helper()
	table, err := link.ParseTimetable(timetable)
	if err != nil {
		b.Fatal(err)
	}
	l.Name = "lte"
	l.Timetable = table
	l.Location = time.UTC
	l.Rates = link.Rates{Down: link.Unlimited, Up: link.Unlimited}
	links.Set(admission.LinksConfig{Links: []*link.Link{&l}})
}

// ByMinute returns a schedule that switches to the next rate every minute, starting now.
func ByMinute(rates ...string) (schedule string) {
	for i, rate := range rates {
		schedule += fmt.Sprintf("%s,%s ", time.Now().Add(time.Duration(i)*time.Minute).Format("15:04"), rate)
	}
	return schedule
}

// WantLimit fails the test unless limits has exactly one element and that element contains words.
func (b *Bubble) WantLimit(limits []string, words string) {
	b.Helper()
	if len(limits) != 1 || !strings.Contains(limits[0], words) {
		b.Errorf("the limits are %q, want only one with %q", limits, words)
	}
}
