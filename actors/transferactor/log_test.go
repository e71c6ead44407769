package transferactor

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/ends"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Records written by earlier versions do not name their S3 server, which is logged as a warning.
func TestRecordWithoutSiteIsWarnedOf(t *testing.T) {
	for site, want := range map[string]bool{"": true, "http://here?": false} {
		var log bytes.Buffer
		a := &transferActor{Actor: &owner.Actor{}, cfg: &Config{
			Meter: noMeter{}, Logger: slog.New(slog.NewTextHandler(&log, nil)),
			Stores: ends.Stores{Backends: actorstest.Backends(nil, map[string]backend.PartWriter{"s3": atSite{site: "http://here?"}})},
		}}
		a.state = transfer.State{Phase: transfer.PhaseRunning, Spec: request.Spec{Destination: place.EndAt("s3://b/k"), Site: site}}
		a.logChange(&transfer.State{Phase: transfer.PhaseQueued})
		if got := strings.Contains(log.String(), "level=WARN"); got != want {
			t.Errorf("site %q: %s", site, log.String())
		}
	}
}

// atSite is a store that only returns its server.
type atSite struct {
	backend.PartWriter
	site string
}

func (s atSite) Site() string                      { return s.site }
func (s atSite) At(site string) backend.PartWriter { return atSite{site: site} }

// noMeter counts nothing.
type noMeter struct{ Meter }

func (noMeter) Waited(string, request.Priority, time.Duration) {}
