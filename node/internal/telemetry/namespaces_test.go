package telemetry

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

func TestNamespacesAreCountedApartAndTogether(t *testing.T) {
	m := NewMeter("v")
	m.Received("ml", "h", 3)
	m.Received(namespace.Default, "h", 4)
	m.Waited("ml", request.PriorityLow, 2*time.Second)
	m.Ended(actors.End{ID: namespace.Qualify("ml", "t"), Phase: transfer.PhaseFailed, Direction: request.Download})
	m.QuotaExceeded("ml")
	response := httptest.NewRecorder()
	m.Handler().ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), "GET", "/metrics", nil))
	for _, line := range []string{
		`godwit_transfer_bytes_total{direction="DOWNLOAD"} 7`,
		`godwit_namespace_bytes_total{direction="DOWNLOAD",namespace="ml"} 3`,
		`godwit_namespace_queue_seconds_sum{namespace="ml"} 2`,
		`godwit_namespace_transfers_ended_total{namespace="ml",state="FAILED"} 1`,
		`godwit_namespace_quota_refusals_total{namespace="ml"} 1`,
	} {
		if !strings.Contains(response.Body.String(), line+"\n") {
			t.Errorf("the metrics lack %s", line)
		}
	}
}
