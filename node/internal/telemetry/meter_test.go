package telemetry

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"godwit/storage/backend"
)

func TestMetricsAreTheDocumentedOnes(t *testing.T) {
	descriptions := make(chan *prometheus.Desc, 256)
	m := NewMeter("v")
	m.Use(1, backend.NewBufferPool(1), nil)
	m.WatchHosts(nil)
	m.WatchAttention(nil)
	m.registry.Describe(descriptions)
	close(descriptions)
	var got, want []string
	name := regexp.MustCompile(`fqName: "([^"]+)".*variableLabels: \{([^}]*)\}`)
	for d := range descriptions {
		m := name.FindStringSubmatch(d.String())
		if strings.HasPrefix(m[1], "godwit_") { // every Go program has the others
			got = append(got, m[1]+"{"+m[2]+"}")
		}
	}
	page, err := os.ReadFile("../../../docs/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile("(?m)^\\| `(godwit_\\w+)` \\| ([^|]*)\\|").FindAllStringSubmatch(string(page), -1) {
		want = append(want, m[1]+"{"+strings.NewReplacer("`", "", " ", "").Replace(m[2])+"}")
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got        %v\ndocumented %v", got, want)
	}
}

func TestUnexportedMeterRegistersNothing(t *testing.T) {
	var m *Meter
	unexported := testing.AllocsPerRun(1, func() { m = NewUnexportedMeter() })
	exported := testing.AllocsPerRun(1, func() { NewMeter("v") })
	if unexported > exported/2 {
		t.Errorf("unexported meter needs %.0f allocations, want at most half of %.0f", unexported, exported)
	}
	m.Called("GetTransfer", "not_found", 0)
	m.Warning("history-large", true)
	if m.Handler() != nil {
		t.Error("unexported meter has a handler")
	}
}
