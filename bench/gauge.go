package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"strconv"
)

// gauge is a server-side counter that is measured while a tool runs.
type gauge struct {
	title string
	// read returns the count since the server started.
	read func(work workload) (int64, error)
	// cell formats the count from a single run as a table cell.
	cell func(count int64, source tree) string
}

// unusedBytes measures how much data a high-latency source sent beyond the total size of the files.
var unusedBytes = gauge{
	title: "sent but unused, %",
	read:  func(work workload) (int64, error) { return work.from.relay.sent.Load(), nil },
	cell: func(sent int64, source tree) string {
		return fmt.Sprintf("%.1f", 100*float64(sent-source.bytes)/float64(source.bytes))
	},
}

// connections counts the connections opened to the distant server.
var connections = gauge{
	title: "connections",
	read:  func(work workload) (int64, error) { return cmp.Or(work.from.relay, work.to.relay).accepted.Load(), nil },
	cell:  func(count int64, _ tree) string { return strconv.FormatInt(count, 10) },
}

// requestsPerFile counts the lines of the server's access log.
var requestsPerFile = gauge{
	title: "requests per file",
	read: func(work workload) (int64, error) {
		log, err := os.ReadFile(cmp.Or(work.to.accessLog, work.from.accessLog))
		return int64(bytes.Count(log, []byte("\n"))), err
	},
	cell: func(count int64, source tree) string {
		return fmt.Sprintf("%.1f", float64(count)/float64(len(source.files)))
	},
}

// count returns the current count, or 0 if there is no gauge.
func (g *gauge) count(work workload) (int64, error) {
	if g == nil {
		return 0, nil
	}
	return g.read(work)
}
