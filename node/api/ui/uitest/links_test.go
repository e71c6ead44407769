//go:build integration

package uitest

import (
	"testing"
	"time"

	"godwit/storage/backend/webtest"
)

// A closed link holds a download back until the user opens it. The download then uses its budget.
func TestOpenALink(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1 << 20})
	s := newServer(t, "n1", `links: {lte: {rate: "5M:20M", timetable: "00:00,0", budget: {bytes: 1G, every: month}}}`)
	s.download(t, "held", origin.URL("/held"), "held")
	p := visit(t, s, "#/links")
	p.rowShows("lte", "Closed")
	p.rowShows("lte", "0 B of 1.0 GiB used")
	p.press("Open lte")
	p.fill("hours", "1.5")
	p.press("Open")
	p.rowShows("lte", "opened by")
	p.rowShows("lte", "20.0 MiB/s\t5.0 MiB/s")
	p.rowShows("lte", "MiB of 1.0 GiB used")
	links, err := s.Links(t.Context())
	check(t, err)
	opening := links[0].GetOpenings()[0]
	if got := opening.GetEndTime().AsTime().Sub(opening.GetTime().AsTime()); got.Round(time.Minute) != 90*time.Minute {
		t.Errorf("the link is open for %v", got)
	}
	p.press("Close lte")
	p.rowShows("lte", "Closed")
}
