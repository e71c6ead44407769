package transferactor

import (
	"godwit/actors/record"
	"godwit/transfer/syncid"
)

// Holds reports whether a transfer that another process has left stays paused until somebody resumes it. The
// transfer of a sync loses nothing by that, because its batch resumes it.
func (c *Config) Holds(rec *record.Transfer) bool {
	_, ofSync := syncid.SyncOf(rec.Body.GetId())
	return c.OnDemand || record.LeftByCommand(rec.Envelope, c.Self.Node, ofSync)
}
