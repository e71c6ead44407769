package telemetry

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"godwit/syncs"
)

func TestSeriesOfSyncs(t *testing.T) {
	m := NewMeter("test")
	past := time.Unix(1000, 0)
	m.SyncHealth("_ml.nightly", &syncs.Health{
		Lasting: true, LastSuccess: past, LastStatus: syncs.StatusFailed, Deadline: past, Overdue: past,
		LastArrival: past.Add(-time.Second), SilentFrom: past,
	})
	m.SyncHealth("new", &syncs.Health{Lasting: true, Paused: true})
	m.SyncHealth("sync-0123456789abcdef", &syncs.Health{LastSuccess: past, Overdue: time.Now().Add(time.Hour)})
	m.SyncHealth("removed", &syncs.Health{Lasting: true, Overdue: past})
	m.SyncHealth("removed", nil)

	response := httptest.NewRecorder()
	m.Handler().ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	got := regexp.MustCompile(`(?m)^godwit_syncs?_[^r].*\n`).FindAllString(response.Body.String(), -1)
	want := `godwit_sync_deadline_timestamp_seconds{name="nightly",namespace="ml"} 1000
godwit_sync_last_arrival_timestamp_seconds{name="new",namespace="default"} 0
godwit_sync_last_arrival_timestamp_seconds{name="nightly",namespace="ml"} 999
godwit_sync_last_run_status{name="new",namespace="default",status="CANCELED"} 0
godwit_sync_last_run_status{name="new",namespace="default",status="COMPLETED"} 0
godwit_sync_last_run_status{name="new",namespace="default",status="FAILED"} 0
godwit_sync_last_run_status{name="new",namespace="default",status="INCOMPLETE"} 0
godwit_sync_last_run_status{name="new",namespace="default",status="NEEDS_APPROVAL"} 0
godwit_sync_last_run_status{name="nightly",namespace="ml",status="CANCELED"} 0
godwit_sync_last_run_status{name="nightly",namespace="ml",status="COMPLETED"} 0
godwit_sync_last_run_status{name="nightly",namespace="ml",status="FAILED"} 1
godwit_sync_last_run_status{name="nightly",namespace="ml",status="INCOMPLETE"} 0
godwit_sync_last_run_status{name="nightly",namespace="ml",status="NEEDS_APPROVAL"} 0
godwit_sync_last_success_timestamp_seconds{name="new",namespace="default"} 0
godwit_sync_last_success_timestamp_seconds{name="nightly",namespace="ml"} 1000
godwit_sync_paused{name="new",namespace="default"} 1
godwit_sync_paused{name="nightly",namespace="ml"} 0
godwit_sync_silent{name="nightly",namespace="ml"} 1
godwit_syncs_overdue 1
`
	if strings.Join(got, "") != want {
		t.Errorf("got\n%s", strings.Join(got, ""))
	}
}
