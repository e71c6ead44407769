package hostlimit

// Status describes a host that is in use.
type Status struct {
	Host Key
	// Stated has the limits of the settings. Allowed has those that apply now, which include the defaults
	// and the effect of refusals. An allowed rate of 0 means no limit.
	Stated, Allowed Limits
	// Connections is the number of requests in progress, and RequestRate how many have recently begun per
	// second.
	Connections int
	RequestRate float64
	// Refusals is the number of requests that the host has refused in the last minute.
	Refusals int
	// Waiting is sorted by node and namespace.
	Waiting []Waiting
}

// Waiting counts the work of one namespace on one node that waits for a host.
type Waiting struct {
	Node, Namespace string
	// Jobs counts the transfers and batches that have not started, and Requests the requests of running work.
	Jobs, Requests int
}
