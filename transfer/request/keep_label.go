package request

import "time"

// KeepLabel with the value "true" marks the work of a program that may be away for longer than the retention period.
// Such a transfer is kept until it is acknowledged, and such a completion group if it has a failed member to retry.
// See [Spec.OfApplication] for its other effects.
const KeepLabel = "godwit/keep"

// OfApplication reports whether the transfer has [KeepLabel]. Such a transfer gives up its partial data when it is
// acknowledged, and does not overwrite a file that has its checksum.
func (s *Spec) OfApplication() bool { return s.Labels[KeepLabel] == "true" }

// MaxKeep is how long after its end a record with [KeepLabel] expires in any case.
const MaxKeep = 365 * 24 * time.Hour
