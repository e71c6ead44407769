package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// limits maps each row of docs/limits.md to the folder and name of the constant that defines the
// limit.
var limits = map[string]string{
	"URL length":                                 "transfer/place.maxURL",
	"characters in a transfer ID":                "transfer/request.maxID",
	"total size of request headers":              "transfer/place.maxHeaderBytes",
	"request body size for a download":           "transfer/request.maxBody",
	"size of a response header":                  "internal/network.defaultHeaderBytes",
	"labels per transfer":                        "transfer/request.maxLabels",
	"bytes in a label value":                     "transfer/request.maxLabelValue",
	"maximum `--connections`":                    "transfer/request.maxConnections",
	"minimum `--limit-rate`":                     "transfer/request.LeastRate",
	"maximum `--retries`":                        "transfer/request.maxRetries",
	"size of a streamed upload (`godwit put -`)": "node/api.maxSpooled",
	"parts in an upload with signed URLs":        "transfer/request.MaxPresigned",

	"connection timeout":                                             "internal/network.defaultConnectTimeout",
	"TLS handshake timeout":                                          "internal/network.defaultTLSTimeout",
	"response header timeout (`--first-byte-timeout`)":               "internal/network.defaultHeaderTimeout",
	"idle timeout for resumable downloads":                           "internal/network.defaultStallTimeout",
	"minimum speed of resumable downloads, averaged over one minute": "internal/network.defaultMinRate",
	"timeout per page of an S3 listing (`--first-byte-timeout`)":     "storage/backend/s3.listTimeout",
	"redirects per request":                                          "internal/network.defaultRedirects",
	"consecutive failures without progress (`--retries`)":            "transfer/request.DefaultRetries",
	"restarts because the source changed":                            "transfer/errcode.MaxRestarts",
	"restarts because the server lost an unfinished upload":          "transfer.maxSessionsLost",

	"size of an `--input-file`, Metalink or `--checksum-file`": "cmd/godwit/internal/cli.MaxList",
	"size of a list, Metalink or checksum file on a server":    "cmd/godwit/internal/create.maxDocument",
	"wildcard matches in `cp` or `mv` without `-r`":            "cmd/godwit/internal/create.maxMatches",
	"files in a `cp`, `mv` or `put` with several sources":      "cmd/godwit/internal/create.maxTargets",
	"pages per list":                                     "internal/manifest.maxPages",
	"paths per sync":                                     "syncs/plan.MaxPaths",
	"listed paths and checksums per command":             "syncs/plan.MaxListItems",
	"total size of listed paths and checksums":           "syncs/plan.maxListBytes",
	"total size of patterns per command":                 "syncs/plan.maxInlineListSize",
	"size of patterns after expanding `{a,b}`":           "syncs/filter.maxExpanded",
	"pages per folder listing on a web or WebDAV server": "storage/backend/web.maxPages",

	"consecutive pages without a new entry in a listing of a bucket or repository": "storage/backend/walk.maxStalePages",

	"transfer groups per namespace":         "actors/internal/requests/groups.maxGroups",
	"transfers per completion group":        "transfer/completion.MaxMembers",
	"webhook delivery attempts":             "transfer/task.planAttempts",
	"command attempts":                      "transfer/task.execPlanAttempts",
	"webhook timeout (`--webhook-timeout`)": "internal/webhook.deliveryTimeout",
	"command timeout (`timeout`)":           "internal/subprocess.DefaultTimeout",
	"maximum command `timeout`":             "internal/subprocess.maxTimeout",
	"warm sets per namespace":               "actors/warmactor.maxWarmSets",
	"maximum `--max-items` for a warm set":  "transfer/warm.MaxItems",
	"bytes in a warm set manifest":          "transfer/warm.MaxList",

	"namespaces": "node/api/auth.maxNamespaces",
	"folders, networks or commands per namespace": "node/api/auth.maxListed",
	"tokens per namespace":                        "node/api/auth.maxTokens",
	"bindings":                                    "node/api/auth.maxBindings",

	"bytes in an API request":                                         "node/api/apigate.MaxRequest",
	"size of an API request that lists paths or checksums":            "node/api/apigate.MaxListRequest",
	"maximum page size":                                               "node/api.maxPage",
	"values in an API request, where a nested object counts as three": "node/api/translate.MaxValues",
	"open watches per namespace, per node":                            "node/api/apigate.maxNamespaceWatchers",
	"open watches per node":                                           "node/api/apigate.maxWatchers",
	"transfers created per request":                                   "node/api/translate.maxCreated",
	"maximum `--slots`":                                               "node/config.maxSlots",
	"minimum `--memory-budget`":                                       "node/config.MinMemoryBudget",
	"clock skew between a node and its S3 state store":                "storage/state/probe.skewFail",

	"`Retry-After` delay":               "internal/network.maxRetryAfter",
	"`Retry-After` delay for a webhook": "transfer/task.maxRetryAfter",
	"delay between retries":             "transfer/errcode.maxBackoff",
	"delay between retries while the destination is full or unavailable": "transfer.maxStoreBackoff",
	"connections per transfer (`--connections`)":                         "actors/internal/copying/fetch.maxConnections",
	"parts per local file":                                            "storage/backend/file.maxParts",
	"parts per S3 object":                                             "storage/backend/s3.maxParts",
	"prioritized readers per `--random-access` download":              "actors/internal/copying/fetch.maxReaders",
	"part size of a shared download":                                  "actors/internal/requests/watch.maxPart",
	"concurrent copies from shared downloads, per node":               "actors/internal/requests/watch.maxBuffers",
	"cookie size":                                                     "internal/network/cookies.maxCookie",
	"size of `~/.netrc`":                                              "cmd/godwit/internal/cli.maxFile",
	"stored upload response":                                          "storage/backend/upload.MaxAnswer",
	"stored output per task attempt":                                  "transfer/task.maxOutput",
	"files in a sync's history":                                       "syncs.MaxPastEntries",
	"size of the run summaries in a sync's history":                   "syncs.maxPastBytes",
	"changed files listed per run":                                    "syncs.MaxRunChanges",
	"time a feed remembers a removed source file":                     "syncs/plan.missingFileRetention",
	"webhook event size":                                              "actors/taskactor.maxEvent",
	"concurrent webhook requests per host, per node":                  "actors/taskactor.hostRequests",
	"files per move event":                                            "syncs/plan.maxEventFiles",
	"total size of paths per move event":                              "syncs/plan.maxEventText",
	"URLs per warm set (`--max-items`)":                               "transfer/warm.defaultItems",
	"default API page size":                                           "node/api.defaultPage",
	"concurrent large transfers (`--slots`)":                          "node/config.DefaultSlots",
	"concurrent small transfers":                                      "actors/internal/scheduling/admission.maxSlotless",
	"connections per server, across all nodes (`--host-connections`)": "transfer/hostlimit.ServerConnections",
	"connections per bucket, per node (`--host-connections`)":         "transfer/hostlimit.BucketConnections",
}

type documentedLimit struct {
	value       int64
	causesError bool
}

// documentedLimits returns the rows of docs/limits.md.
func documentedLimits(t *testing.T) map[string]documentedLimit {
	_, tables, _ := strings.Cut(read(t, filepath.Join(root, "docs/limits.md")), "\n## Limits\n")
	rows := map[string]documentedLimit{}
	for line := range strings.Lines(tables) {
		if !strings.HasPrefix(line, "| ") || strings.HasPrefix(line, "| ---") || strings.HasPrefix(line, "| limit |") {
			continue
		}
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		value, err := parseLimit(cells[1])
		if err != nil {
			t.Fatalf("parsing the documented limit %q: %v", cells[0], err)
		}
		rows[cells[0]] = documentedLimit{value: value, causesError: len(cells) == 2} // a third cell says what happens instead
	}
	return rows
}

// TestLimitsAreThoseOfTheCode compares each row of docs/limits.md with the
// constant that holds the limit.
func TestLimitsAreThoseOfTheCode(t *testing.T) {
	rows := documentedLimits(t)
	for what, row := range rows {
		place, known := limits[what]
		if !known {
			t.Errorf("%q has no constant in the table of this test", what)
			continue
		}
		folder, name, _ := strings.CutLast(place, ".")
		got, err := constantOf(filepath.Join(root, folder), name)
		if err != nil || got != row.value {
			t.Errorf("%q: %s is %d (%v), not %d", what, place, got, err, row.value)
		}
	}
	for what := range limits {
		if _, documented := rows[what]; !documented {
			t.Errorf("%q is not in docs/limits.md", what)
		}
	}
}

// promise is a row of the table in chaos/check.
var promise = regexp.MustCompile(`\{"(\w+)", "([^"]+)", \w+\}`)

// TestPromisesAreThoseOfTheChecks compares the promises in docs/dev/chaos.md with
// those that chaos/check judges.
func TestPromisesAreThoseOfTheChecks(t *testing.T) {
	page := read(t, filepath.Join(root, "docs/dev/chaos.md"))
	rows := 0
	for _, m := range promise.FindAllStringSubmatch(read(t, filepath.Join(root, "chaos/check/all.go")), -1) {
		rows++
		if row := "| " + m[1] + " | " + m[2] + " |"; !strings.Contains(page, row) {
			t.Errorf("docs/dev/chaos.md lacks %q", row)
		}
	}
	if rows < 10 {
		t.Errorf("only %d promises", rows)
	}
}
