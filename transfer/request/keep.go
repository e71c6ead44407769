package request

import "time"

// KeepLabel with the value "true" marks the work of a program that may be away for longer than the retention period.
// Such a transfer is kept until it is acknowledged, and such a completion group if it has a failed member to retry.
const KeepLabel = "godwit/keep"

// MaxKeep is how long after its end a record with [KeepLabel] expires in any case.
const MaxKeep = 365 * 24 * time.Hour
