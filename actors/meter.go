package actors

import (
	"time"

	"godwit/actors/completionactor"
	"godwit/actors/internal/requests/intake"
	"godwit/actors/internal/requests/lists"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/taskactor"
	"godwit/actors/transferactor"
	"godwit/syncs"
	"godwit/transfer/request"
)

// Meter records metrics. Implementations must be safe for concurrent use and must not block.
type Meter interface {
	transferactor.Meter
	completionactor.Meter
	taskactor.Meter
	record.Meter
	index.Meter
	intake.Meter
}

// throughputMeter is a Meter that also measures the throughput.
type throughputMeter struct {
	Meter
	throughput *lists.Throughput
}

// Received implements [Meter].
func (m throughputMeter) Received(ns, host string, n int64) {
	m.throughput.Received(ns, n)
	m.Meter.Received(ns, host, n)
}

// Sent implements [Meter].
func (m throughputMeter) Sent(ns, host string, n int64) {
	m.throughput.Sent(ns, n)
	m.Meter.Sent(ns, host, n)
}

// nopMeter is a Meter that does nothing.
type nopMeter struct{}

func (nopMeter) Received(string, string, int64)                 {}
func (nopMeter) HostFailed(string, time.Duration)               {}
func (nopMeter) Sent(string, string, int64)                     {}
func (nopMeter) GroupTrigger(string)                            {}
func (nopMeter) TaskDelivery(string)                            {}
func (nopMeter) Refetched(string, int64)                        {}
func (nopMeter) Takeover(string, time.Duration)                 {}
func (nopMeter) QuotaExceeded(string)                           {}
func (nopMeter) NamespaceTransfers(string, string, string, int) {}
func (nopMeter) Fenced()                                        {}
func (nopMeter) StateWrite(string, string, time.Duration)       {}
func (nopMeter) Waited(string, request.Priority, time.Duration) {}
func (nopMeter) Ended(transferactor.Outcome)                    {}
func (nopMeter) Transfers(string, string, int)                  {}
func (nopMeter) SyncRemoved(int64)                              {}
func (nopMeter) SyncEnded(syncs.Status)                         {}
func (nopMeter) SyncHealth(string, *syncs.Health)               {}
