package request

import "time"

// KeepLabel is set to "true" on jobs created by an application that may be offline for longer than the retention
// period. Such a transfer is kept until it is acknowledged, and such a completion group is kept if it has a failed
// member to retry. See [Spec.OfApplication] for other effects.
const KeepLabel = "godwit/keep"

// OfApplication reports whether the transfer has [KeepLabel]. Such a transfer discards its partial data when it is
// acknowledged, and does not overwrite a file that already matches its checksum.
func (s *Spec) OfApplication() bool { return s.Labels[KeepLabel] == "true" }

// MaxKeep is the maximum time that a record with [KeepLabel] is kept after it finishes.
const MaxKeep = 365 * 24 * time.Hour
