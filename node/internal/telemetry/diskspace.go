package telemetry

import (
	"context"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"godwit/internal/panics"
	"godwit/node/health/shortage"
)

// diskTimeout is how long a file system may take to report its free space, so that a hanging file
// system does not block the other metrics.
const diskTimeout = time.Second

// diskSpace reports the free space and the size of the folders to which a node writes.
type diskSpace struct {
	free, size *prometheus.Desc
	space      func(folder string) (free, size float64, err error)
	folders    []string
	// asked[i] is set while a query for the free space of folders[i] is in progress.
	asked []atomic.Bool
}

func newDiskSpace(folders []string) *diskSpace {
	var clean []string
	for _, folder := range folders {
		clean = append(clean, filepath.Clean(folder))
	}
	slices.Sort(clean)
	clean = slices.Compact(clean)
	return &diskSpace{
		free:    prometheus.NewDesc("godwit_disk_free_bytes", "Free disk space in the data folder and file roots.", []string{"folder"}, nil),
		size:    prometheus.NewDesc("godwit_disk_size_bytes", "Total disk size for the data folder and file roots.", []string{"folder"}, nil),
		space:   shortage.Space,
		folders: clean,
		asked:   make([]atomic.Bool, len(clean)),
	}
}

// Describe implements [prometheus.Collector].
func (d *diskSpace) Describe(out chan<- *prometheus.Desc) {
	out <- d.free
	out <- d.size
}

// Collect implements [prometheus.Collector]. It omits values that are not available in time.
func (d *diskSpace) Collect(out chan<- prometheus.Metric) {
	type answer struct {
		folder     string
		free, size float64
		err        error
	}
	answers := make(chan answer, len(d.folders))
	wanted := 0
	for i, folder := range d.folders {
		if !d.asked[i].CompareAndSwap(false, true) {
			continue
		}
		wanted++
		panics.Go(context.Background(), func() {
			free, size, err := d.space(folder)
			d.asked[i].Store(false)
			answers <- answer{folder, free, size, err}
		})
	}
	late := time.After(diskTimeout)
	for range wanted {
		select {
		case a := <-answers:
			if a.err == nil {
				out <- prometheus.MustNewConstMetric(d.free, prometheus.GaugeValue, a.free, a.folder)
				out <- prometheus.MustNewConstMetric(d.size, prometheus.GaugeValue, a.size, a.folder)
			}
		case <-late:
			return
		}
	}
}
