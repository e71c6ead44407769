package telemetry

import (
	"net/http"
	"runtime"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster"
	"godwit/cluster/placement"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Meter collects one node's metrics in its own registry, which also has the Go and process metrics. Labels never
// contain URLs, and contain transfer ids only for unreadable records.
type Meter struct {
	registry    *prometheus.Registry
	transfers   *prometheus.GaugeVec
	ended       *prometheus.CounterVec
	failures    *prometheus.CounterVec
	queued      *prometheus.HistogramVec
	took        *prometheus.HistogramVec
	bytes       *prometheus.CounterVec
	refetched   *prometheus.CounterVec
	takeovers   *prometheus.CounterVec
	takeover    prometheus.Observer
	fenced      prometheus.Counter
	rolledBack  prometheus.Gauge
	expiry      prometheus.Gauge
	overdue     prometheus.Gauge
	reloaded    prometheus.Gauge
	hostsDiffer prometheus.Gauge
	history     prometheus.Gauge
	warnings    *prometheus.GaugeVec
	stateWrites *prometheus.CounterVec
	members     *prometheus.GaugeVec
	impaired    *prometheus.GaugeVec
	hosts       *hostMetrics
	syncs       *syncMetrics
	namespaces  *namespaceMetrics
	calls       *prometheus.HistogramVec
	callErrors  *prometheus.CounterVec
	storeTimes  *prometheus.HistogramVec
	triggers    *prometheus.CounterVec
	deliveries  *prometheus.CounterVec
	unreadable  *unreadableRecords
}

// longTimes are histogram buckets from a tenth of a second to a day.
var longTimes = []float64{.1, .5, 1, 5, 15, 60, 300, 900, 3600, 4 * 3600, 24 * 3600}

// shortTimes are histogram buckets from a millisecond to a minute.
var shortTimes = []float64{.001, .005, .02, .1, .5, 1, 3, 10, 60}

var _ actors.Meter = (*Meter)(nil)

// NewMeter returns a meter whose counters all begin at 0.
func NewMeter(version string) *Meter {
	m := &Meter{registry: prometheus.NewRegistry()}
	m.transfers = m.gauge("godwit_transfers", "Number of transfers by state and direction.", "state", "direction")
	m.ended = m.counter("godwit_transfers_ended_total", "Number of finished transfers by state and direction.", "state", "direction")
	m.failures = m.counter("godwit_transfer_failures_total", "Number of permanently failed transfers by error code.", "code")
	m.queued = m.histogram("godwit_queue_seconds", "Time transfers spent queued, by priority.", longTimes, "priority")
	m.took = m.histogram("godwit_transfer_seconds", "Time from the first start of a transfer to its completion, by direction.", longTimes, "direction")
	m.bytes = m.counter("godwit_transfer_bytes_total", "Bytes transferred between server and storage.", "direction")
	m.hosts = newHostMetrics(m)
	m.syncs = newSyncMetrics(m)
	m.namespaces = newNamespaceMetrics(m)
	m.unreadable = &unreadableRecords{reasons: map[record.Address]record.Reason{}}
	m.registry.MustRegister(m.unreadable)
	m.refetched = m.counter("godwit_refetched_bytes_total", "Bytes that had to be fetched again, by reason.", "reason")
	m.takeovers = m.counter("godwit_takeovers_total", "Number of transfers taken over from another node, by reason.", "reason")
	m.takeover = m.histogram("godwit_takeover_seconds", "Time to resume a transfer after a takeover.",
		[]float64{.1, .25, .5, 1, 2, 3, 5, 10, 15, 22, 30, 60}).WithLabelValues()
	m.fenced = m.counter("godwit_fenced_writes_total", "Number of writes rejected because another node owns the record.").WithLabelValues()
	m.rolledBack = m.gauge("godwit_state_rollback_timestamp_seconds", "Time of the last detected state store rollback, or 0 if none.").WithLabelValues()
	m.expiry = m.gauge("godwit_certificate_expiry_timestamp_seconds", "Expiry time of the node or CA certificate, or 0 without TLS.").WithLabelValues()
	m.overdue = m.gauge("godwit_certificate_overdue_timestamp_seconds", "Renewal deadline for the node or CA certificate, or 0 without TLS.").WithLabelValues()
	m.reloaded = m.gauge("godwit_config_reload_success", "Whether the last reload succeeded (1) or failed (0).").WithLabelValues()
	m.reloaded.Set(1)
	m.hostsDiffer = m.gauge("godwit_config_hosts_differ", "Whether this node's host limits differ from those of most cluster nodes (1) or not (0).").WithLabelValues()
	m.history = m.gauge("godwit_history_large", "Whether finished transfers are about to exhaust the node's memory (1) or not (0).").WithLabelValues()
	m.warnings = m.gauge("godwit_node_warning", "Whether the warning is active on this node (1) or not (0).", "warning")
	m.stateWrites = m.counter("godwit_state_writes_total", "Number of state store writes by operation and result.", "op", "result")
	m.storeTimes = m.histogram("godwit_state_write_seconds", "Duration of state store writes, by operation.", shortTimes, "op")
	m.calls = m.histogram("godwit_api_seconds", "Duration of API calls, by method.", shortTimes, "method")
	m.callErrors = m.counter("godwit_api_errors_total", "Number of failed API calls by Connect error code.", "code")
	m.members = m.gauge("godwit_cluster_members", "Number of cluster nodes by state, as seen by this node.", "state")
	m.impaired = m.gauge("godwit_cluster_members_impaired", "Number of degraded nodes by cause, as seen by this node.", "impairment")
	m.triggers = m.counter("godwit_group_triggers_total", "Completion groups that triggered their task, by result.", "result")
	m.deliveries = m.counter("godwit_task_deliveries_total", "Number of background task delivery attempts by result.", "result")
	m.gauge("godwit_build_info", "Build information in labels; the value is always 1.", "version", "go_version").WithLabelValues(version, runtime.Version()).Set(1)
	m.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	m.begin()
	return m
}

func (m *Meter) gauge(name, help string, labels ...string) *prometheus.GaugeVec {
	v := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
	m.registry.MustRegister(v)
	return v
}

func (m *Meter) counter(name, help string, labels ...string) *prometheus.CounterVec {
	v := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	m.registry.MustRegister(v)
	return v
}

func (m *Meter) histogram(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	v := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets}, labels)
	m.registry.MustRegister(v)
	return v
}

// Use registers the metrics for a node's limits and for its buffer and disk usage.
func (m *Meter) Use(slots int, buffers *backend.BufferPool, folders []string) {
	m.registry.MustRegister(newDiskSpace(folders))
	m.gauge("godwit_slots", "Maximum number of concurrent transfers.").WithLabelValues().Set(float64(slots))
	m.gauge("godwit_memory_budget_bytes", "Memory limit for transfer buffers.").WithLabelValues().Set(float64(buffers.Budget()))
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "godwit_memory_in_use_bytes",
		Help: "Memory used by transfer buffers.",
	}, func() float64 { return float64(buffers.InUse()) }))
}

// begin initializes all known series to 0. Otherwise an alert on an increase would miss the first event, because
// Prometheus has no earlier value to compare with.
func (m *Meter) begin() {
	for n, name := range pb.Transfer_Status_name {
		if n != int32(pb.Transfer_STATUS_UNSPECIFIED) {
			m.Transfers(name, "DOWNLOAD", 0)
			m.Transfers(name, "UPLOAD", 0)
		}
	}
	for _, direction := range []string{"DOWNLOAD", "UPLOAD"} {
		m.took.WithLabelValues(direction)
		m.bytes.WithLabelValues(direction)
		for _, phase := range []transfer.Phase{transfer.PhaseCompleted, transfer.PhaseCanceled, transfer.PhaseFailed} {
			m.ended.WithLabelValues(string(phase), direction)
		}
	}
	for _, priority := range []request.Priority{request.PriorityLow, request.PriorityDefault, request.PriorityHigh} {
		m.queued.WithLabelValues(string(priority))
	}
	for _, code := range errcode.Codes() {
		if code.Class != errcode.Refused { // most of these reject the request before a transfer exists
			m.failures.WithLabelValues(string(code.Code))
		}
	}
	for _, c := range []struct {
		counters *prometheus.CounterVec
		values   []string
	}{
		{m.refetched, []string{"retry", "restart"}},
		{m.takeovers, []string{"death", "release", "restart"}},
		{m.triggers, []string{"fired", "failed"}},
		{m.deliveries, []string{"ok", "failed"}},
	} {
		for _, value := range c.values {
			c.counters.WithLabelValues(value)
		}
	}
	for code := connect.CodeCanceled; code <= connect.CodeUnauthenticated; code++ {
		m.callErrors.WithLabelValues(code.String())
	}
	for _, op := range []string{"create", "update", "delete"} {
		m.storeTimes.WithLabelValues(op)
		for _, result := range []string{"ok", "lost", "unknown", "error"} {
			m.stateWrites.WithLabelValues(op, result)
		}
	}
	for _, state := range []cluster.State{cluster.StateAlive, cluster.StateDraining, cluster.StateSuspect, cluster.StateDead} {
		m.members.WithLabelValues(string(state))
	}
	for _, i := range placement.Impairments {
		m.impaired.WithLabelValues(string(i.Shown()))
	}
}

// Handler returns a handler that serves all metrics.
func (m *Meter) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{})
}

// Received implements [actors.Meter].
func (m *Meter) Received(ns, host string, n int64) { m.moved("DOWNLOAD", ns, host, n) }

// Sent implements [actors.Meter].
func (m *Meter) Sent(ns, host string, n int64) { m.moved("UPLOAD", ns, host, n) }

func (m *Meter) moved(direction, ns, host string, n int64) {
	m.bytes.WithLabelValues(direction).Add(float64(n))
	m.namespaces.bytes.WithLabelValues(ns, direction).Add(float64(n))
	m.hosts.moved(host, n)
}

// HostFailed implements [actors.Meter].
func (m *Meter) HostFailed(host string, wait time.Duration) { m.hosts.failed(host, wait) }

// Refetched implements [actors.Meter].
func (m *Meter) Refetched(reason string, n int64) {
	m.refetched.WithLabelValues(reason).Add(float64(n))
}

// Takeover implements [actors.Meter].
func (m *Meter) Takeover(reason string, after time.Duration) {
	m.takeovers.WithLabelValues(reason).Inc()
	m.takeover.Observe(after.Seconds())
}

// GroupTrigger implements [actors.Meter].
func (m *Meter) GroupTrigger(result string) { m.triggers.WithLabelValues(result).Inc() }

// TaskDelivery implements [actors.Meter].
func (m *Meter) TaskDelivery(result string) { m.deliveries.WithLabelValues(result).Inc() }

// Fenced implements [actors.Meter].
func (m *Meter) Fenced() { m.fenced.Inc() }

// RolledBack records the time at which a state store rollback was detected. It uses a timestamp because a counter would
// show no increase for a rollback detected before the first scrape.
func (m *Meter) RolledBack() { m.rolledBack.SetToCurrentTime() }

// Certificate sets when the renewal of the node's certificate becomes overdue, and when the certificate expires.
func (m *Meter) Certificate(overdue, expiry time.Time) {
	m.overdue.Set(float64(overdue.Unix()))
	m.expiry.Set(float64(expiry.Unix()))
}

// Reloaded records whether the last reload succeeded.
func (m *Meter) Reloaded(ok bool) { m.reloaded.Set(oneIf(ok)) }

// Warning records whether the named warning is active. The "hosts-differ" and "history-large" warnings also have
// dedicated metrics.
func (m *Meter) Warning(name string, raised bool) {
	m.warnings.WithLabelValues(name).Set(oneIf(raised))
	switch name {
	case "hosts-differ":
		m.hostsDiffer.Set(oneIf(raised))
	case "history-large":
		m.history.Set(oneIf(raised))
	}
}

// StateWrite implements [actors.Meter].
func (m *Meter) StateWrite(op, result string, took time.Duration) {
	m.stateWrites.WithLabelValues(op, result).Inc()
	m.storeTimes.WithLabelValues(op).Observe(took.Seconds())
}

// Members sets the number of cluster members that are in a state.
func (m *Meter) Members(state cluster.State, n int) {
	m.members.WithLabelValues(string(state)).Set(float64(n))
}

// ImpairedMembers sets the number of cluster members with the given impairment.
func (m *Meter) ImpairedMembers(i placement.Impairment, n int) {
	m.impaired.WithLabelValues(string(i)).Set(float64(n))
}

// Called counts an API call.
func (m *Meter) Called(method, code string, took time.Duration) {
	m.calls.WithLabelValues(method).Observe(took.Seconds())
	if code != "" {
		m.callErrors.WithLabelValues(code).Inc()
	}
}

// Waited implements [actors.Meter].
func (m *Meter) Waited(ns string, priority request.Priority, d time.Duration) {
	m.namespaces.queued.WithLabelValues(ns).Observe(d.Seconds())
	m.queued.WithLabelValues(string(priority)).Observe(d.Seconds())
}

// Ended implements [actors.Meter].
func (m *Meter) Ended(e actors.End) {
	m.ended.WithLabelValues(string(e.Phase), string(e.Direction)).Inc()
	m.namespaces.ended.WithLabelValues(namespace.Of(e.ID), string(e.Phase)).Inc()
	switch {
	case e.Phase == transfer.PhaseCompleted:
		m.took.WithLabelValues(string(e.Direction)).Observe(e.Took.Seconds())
	case e.Phase == transfer.PhaseFailed && e.Err != nil:
		m.failures.WithLabelValues(string(e.Err.Code)).Inc()
	}
}

// Transfers implements [actors.Meter].
func (m *Meter) Transfers(status, direction string, n int) {
	m.transfers.WithLabelValues(status, direction).Set(float64(n))
}
