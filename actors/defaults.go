package actors

import (
	"time"

	"godwit/actors/internal/job"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// Defaults for missing parts of a Config.

// nopMeter counts nothing.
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
func (nopMeter) Ended(job.End)                                  {}
func (nopMeter) Transfers(string, string, int)                  {}
func (nopMeter) SyncEnded(syncs.Status)                         {}
func (nopMeter) SyncDeadline(string, time.Time)                 {}
