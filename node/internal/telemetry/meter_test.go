package telemetry

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
)

func TestMetricsAreTheDocumentedOnes(t *testing.T) {
	descriptions := make(chan *prometheus.Desc, 256)
	m := NewMeter("v")
	m.Use(1, backend.NewBufferPool(1), nil)
	m.WatchHosts(nil)
	m.WatchRepeats(hostgate.New().Repeats())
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
