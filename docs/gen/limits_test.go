package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// limits maps each row of docs/limits.md to the folder and name of the constant that defines the
// limit.
var limits = map[string]string{
	"warm sets":                                                       "actors/warmactor.maxWarmSets",
	"URLs of a warm set (`--max-items`)":                              "transfer/warm.defaultItems",
	"`--max-items` at most":                                           "transfer/warm.MaxItems",
	"`--keep` of a warm set at most":                                  "transfer/warm.MaxKeep",
	"`--every` of a warm set at least":                                "transfer/schedule.minInterval",
	"bytes of the list of a warm set":                                 "transfer/warm.MaxList",
	"length of a URL":                                                 "transfer/place.maxURL",
	"characters of a transfer's id":                                   "transfer/request.maxID",
	"request headers":                                                 "transfer/place.maxHeaders",
	"value of one request header":                                     "transfer/place.maxHeaderValue",
	"all request headers together":                                    "transfer/place.maxHeaderBytes",
	"request body of a download":                                      "transfer/request.maxBody",
	"mirrors of a download":                                           "transfer/request.MaxMirrors",
	"labels of a transfer":                                            "transfer/request.maxLabels",
	"characters of a label's key":                                     "transfer/request.maxLabelKey",
	"bytes of the value of a label":                                   "transfer/request.maxLabelValue",
	"notifications of a transfer":                                     "transfer/request.maxNotifications",
	"text of a notification":                                          "transfer/request.maxText",
	"bytes of a destination path":                                     "transfer/place.maxPath",
	"folders in a destination path":                                   "transfer/place.maxDepth",
	"bytes of an S3 key":                                              "transfer/place.MaxKey",
	"`--connections` at most":                                         "transfer/request.maxConnections",
	"`--limit-rate` at least":                                         "transfer/request.LeastRate",
	"`--retries` at most":                                             "transfer/request.maxRetries",
	"part size at least":                                              "transfer/request.leastPartSize",
	"part size at most":                                               "transfer/request.mostPartSize",
	"parts of a file":                                                 "storage/backend/file.maxParts",
	"parts of an S3 object":                                           "storage/backend/s3.maxParts",
	"time for a page of an S3 listing (`--first-byte-timeout`)":       "storage/backend/s3.listTimeout",
	"time to connect":                                                 "internal/network.defaultConnectTimeout",
	"time for the TLS handshake":                                      "internal/network.defaultTLSTimeout",
	"time to the response header (`--first-byte-timeout`)":            "internal/network.defaultHeaderTimeout",
	"silence in a response that can be resumed":                       "internal/network.defaultStallTimeout",
	"lowest rate, over one minute, of a response that can be resumed": "internal/network.defaultMinRate",
	"size of the response header":                                     "internal/network.defaultHeaderBytes",
	"redirects of one request":                                        "internal/network.defaultRedirects",
	"pages of a folder on a web or WebDAV server":                     "storage/backend/web.maxPages",
	"checksums in the trailer of a response":                          "internal/network/framing.maxTrailer",
	"levels of folders":                                               "storage/backend/walk.maxDepth",
	"temporary file that sorts a folder":                              "storage/backend/walk.maxSpill",
	"name and value of a cookie":                                      "internal/network/cookies.maxCookie",
	"cookies in one request":                                          "internal/network/cookies.maxHeader",
	"cookies that servers set for one domain":                         "internal/network/cookies.maxPerDomain",
	"`Retry-After` of a server":                                       "internal/network.maxRetryAfter",
	"failures in a row without progress (`--retries`)":                "transfer/request.DefaultRetries",
	"delay between two attempts":                                      "transfer/errcode.maxBackoff",
	"delay while the destination is full or does not respond":         "transfer.maxStoreBackoff",
	"changes of the content while it is downloaded":                   "transfer/errcode.MaxRestarts",
	"connections of one transfer (`--connections`)":                   "actors/internal/copying/fetch.maxConnections",
	"bytes of a download in parts that are not stored yet":            "actors/internal/copying/fetch.inFlight",
	"readers with read-ahead (`--random-access`)":                     "actors/internal/copying/fetch.maxReaders",
	"transfers of a node that copy a shared download at a time":       "actors/internal/requests/watch.maxBuffers",
	"part size of a shared download":                                  "actors/internal/requests/watch.maxPart",
	"silence after an upload's last byte (`--first-byte-timeout`)":    "internal/network.defaultHeaderTimeout",
	"response to an upload that is kept":                              "storage/backend/web/httpupload.MaxAnswer",
	"how often a server may lose an unfinished upload":                "transfer.maxSessionsLost",
	"stream that is spooled (`godwit put -`)":                         "node/api.maxSpooled",
	"parts of a form":                                                 "transfer/request.maxFormParts",
	"texts, names and headers of a form together":                     "transfer/request.maxFormText",
	"characters of an idempotency key":                                "transfer/request.maxIdempotencyKey",
	"signed part URLs in a request":                                   "transfer/request.maxPartURLs",
	"parts of an upload with signed URLs":                             "transfer/request.MaxPresigned",
	"list of `--input-file`, Metalink or `--checksum-file`":           "cmd/godwit/internal/cli.MaxList",
	"file of patterns or paths":                                       "cmd/godwit/internal/create.maxPathFile",
	"file of cookies or certificates":                                 "cmd/godwit/internal/cli.maxFile",
	"files that wildcards of `cp` or `mv` match without `-r`":         "cmd/godwit/internal/create.maxMatches",
	"files in several sources of one `cp`, `mv` or `put`":             "cmd/godwit/internal/create.maxTargets",
	"listed paths and checksums of a command":                         "syncs/plan.maxListItems",
	"size of those paths and checksums":                               "syncs/plan.maxListBytes",
	"size of all patterns of a command":                               "syncs/plan.maxListed",
	"length of `--backup-suffix`, not counting `{time}`":              "syncs/plan.maxSuffix",
	"short lists of `sync run` that share a run":                      "syncs.maxScope",
	"`--keep-runs` at most":                                           "syncs/plan.MaxKeepRuns",
	"files in the history of a sync":                                  "syncs.MaxPastEntries",
	"summaries in the history of a sync":                              "syncs.maxPastBytes",
	"changed files that the history lists for one run":                "syncs.MaxRunChanges",
	"files in one event of a move":                                    "syncs/plan.maxEventFiles",
	"paths in one event of a move":                                    "syncs/plan.maxEventText",
	"`--stable-for` at most":                                          "syncs/plan.maxStableFor",
	"time for which a feed remembers a file that its source lacks":    "syncs/plan.feedMemory",
	"line of a list, or entry in JSON or XML":                         "internal/manifest.maxEntry",
	"list, Metalink or checksum file that is read from a server":      "cmd/godwit/internal/create.maxDocument",
	"paths of a sync":                                                 "syncs/plan.MaxPaths",
	"bytes of one pattern":                                            "syncs/filter.maxPattern",
	"patterns with their `{a,b}` expanded":                            "syncs/filter.maxExpanded",
	"SSH jump hosts":                                                  "internal/openssh.maxJumps",
	"versions of all files of a warm set":                             "transfer/warm.maxVersions",
	"files or folders that one API call removes":                      "node/api.maxRemovals",
	"transfer groups":                                                 "actors/internal/requests/groups.maxGroups",
	"`--limit` of a transfer group":                                   "transfer/group.maxLimit",
	"members of a completion group":                                   "transfer/completion.MaxMembers",
	"`--auto-enable-after` at most":                                   "transfer/completion.maxAutoEnable",
	"attempts to deliver a webhook":                                   "transfer/task.planAttempts",
	"attempts to run a command":                                       "transfer/task.execPlanAttempts",
	"time for one delivery of a webhook (`--webhook-timeout`)":        "internal/webhook.deliveryTimeout",
	"`--webhook-timeout` at most":                                     "transfer/task.maxTimeout",
	"size of a webhook's event with all members":                      "actors/taskactor.maxEvent",
	"`Retry-After` of a webhook's receiver":                           "transfer/task.maxRetryAfter",
	"run time of a command (`timeout`)":                               "internal/subprocess.DefaultTimeout",
	"`timeout` of a command at most":                                  "internal/subprocess.maxTimeout",
	"output that is kept of each attempt of a task":                   "transfer/task.maxOutput",
	"namespaces":         "node/api/auth.maxNamespaces",
	"`--weight` at most": "node/api/auth.maxWeight",
	"roots, networks or commands of a namespace":                              "node/api/auth.maxListed",
	"tokens of a namespace":                                                   "node/api/auth.maxTokens",
	"bindings":                                                                "node/api/auth.maxBindings",
	"time for which tokens work without the state store":                      "node/api/auth.outageAge",
	"request that lists paths or checksums":                                   "node/api/apigate.MaxListRequest",
	"bytes of an API request":                                                 "node/api/apigate.MaxRequest",
	"depth of the JSON in an API request":                                     "node/api/translate.maxDepth",
	"entries of an API list by default":                                       "node/api.defaultPage",
	"entries of a page at most":                                               "node/api.maxPage",
	"transfers that one call creates":                                         "node/api.maxCreated",
	"transfers that one watch names":                                          "node/api.maxWatched",
	"transfers that one call adds to a completion group":                      "node/api.maxAdded",
	"characters of an API token at least":                                     "node/api/auth.minToken",
	"size of the configuration file":                                          "node/config.maxConfig",
	"large transfers that run at a time (`--slots`)":                          "node/config.DefaultSlots",
	"small transfers that run without a slot":                                 "actors/internal/scheduling/admission.maxLight",
	"connections to one server, of all nodes together (`--host-connections`)": "transfer/hostlimit.ServerConnections",
	"connections to one bucket, of each node (`--host-connections`)":          "transfer/hostlimit.BucketConnections",
	"`--host-connections` at most":                                            "transfer/hostlimit.MaxConnections",
	"`--slots` at most":                                                       "node/config.maxSlots",
	"memory for transfer buffers (`--memory-budget`)":                         "node/config.DefaultMemoryBudget",
	"`--memory-budget` at least":                                              "node/config.MinMemoryBudget",
	"`--retention` at least":                                                  "node/config.minRetention",
	"difference between the clocks of a node and its S3 store":                "storage/state/probe.skewFail",
}

// TestLimitsAreThoseOfTheCode compares each row of docs/limits.md with the
// constant that holds the limit.
func TestLimitsAreThoseOfTheCode(t *testing.T) {
	body, err := os.ReadFile(filepath.Join(root, "docs/limits.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, tables, _ := strings.Cut(string(body), "\n## Limits\n")
	documented := map[string]bool{}
	for line := range strings.Lines(tables) {
		if !strings.HasPrefix(line, "| ") || strings.HasPrefix(line, "| ---") || strings.HasPrefix(line, "| limit |") {
			continue
		}
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		what := cells[0]
		value := cells[1]
		documented[what] = true
		place, known := limits[what]
		if !known {
			t.Errorf("%q has no constant in the table of this test", what)
			continue
		}
		dot := strings.LastIndex(place, ".")
		want, err := parseLimit(value)
		if err != nil {
			t.Errorf("parsing the documented limit %q: %v", what, err)
			continue
		}
		got, err := constantOf(filepath.Join(root, place[:dot]), place[dot+1:])
		if err != nil || got != want {
			t.Errorf("%q: %s is %d (%v), not %s", what, place, got, err, value)
		}
	}
	for what := range limits {
		if !documented[what] {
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
