package statestore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/pages"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Severity says how much a finding matters.
type Severity string

// Severities: an error is damage; a warning is something that takes up space, or whose state is
// unclear.
const (
	SeverityError   Severity = "error"
	SeverityWarning Severity = "warning"
)

// Finding is one problem.
type Finding struct {
	Severity Severity `json:"severity"`
	// Subject is the key of a record, or the URL of a leftover.
	Subject string `json:"subject"`
	// Detail describes the problem for users.
	Detail string `json:"detail"`
	// Size is in bytes, 0 if unknown; Removed reports whether it was deleted.
	Size    int64 `json:"size,omitempty"`
	Removed bool  `json:"removed"`
}

// Report is the result of Check.
type Report struct {
	// Records are counted by kind: transfers, completion groups, groups, tasks, syncs and
	// nodes.
	Records  map[string]int `json:"records"`
	Findings []Finding      `json:"findings"`
}

// Damaged reports whether a finding is an error.
func (r Report) Damaged() bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Severity == SeverityError })
}

// Opener opens sealed secrets.
type Opener interface {
	Open(name string, sealed []byte) ([]byte, error)
}

// CheckConfig says what to check.
type CheckConfig struct {
	Records storage.RecordStore
	// Pages holds the pages of syncs; if nil, they are not checked.
	Pages pages.Objects
	// Objects are the stores by scheme, "file" and "s3".
	Objects map[string]backend.PendingLister
	// Spool is the folder of the spooled sources of uploads. Places are the folders that hold
	// results. All are URLs that end in a slash. Check searches them for leftovers, and also the
	// buckets that records name.
	Spool  string
	Places []string
	// Sealer opens secrets; if nil, secrets are not checked.
	Sealer Opener
	// Repair deletes leftovers. If Unclaimed is also set, that includes leftovers whose destination
	// appears in no record, although they may belong to others.
	Repair, Unclaimed bool
}

// checker is the state of one Check.
type checker struct {
	CheckConfig
	report Report
	// buckets are the buckets that records name.
	buckets map[string]bool
	links   links
	syncs   []*recordpb.Sync
}

var kindNames = map[string]string{
	kindTransfer:   "transfers",
	kindCompletion: "completionGroups",
	kindGroup:      "groups",
	kindTask:       "tasks",
	kindLease:      "nodes",
	kindSync:       "syncs",
}

// CheckRecords reads all records and searches for leftovers of transfers. Nodes may run meanwhile.
func CheckRecords(ctx context.Context, cfg CheckConfig) (Report, error) {
	if _, _, err := readCluster(ctx, cfg.Records); err != nil {
		return Report{}, err
	}
	c := &checker{CheckConfig: cfg, buckets: map[string]bool{}, links: newLinks()}
	c.report = Report{Records: map[string]int{}, Findings: []Finding{}}
	for _, name := range kindNames {
		c.report.Records[name] = 0
	}
	all := func(key string) bool { return parseKey(key).kind != kindProbe }
	err := eachRecord(ctx, cfg.Records, "", all, func(one stored) error {
		c.checkRecord(one)
		return nil
	})
	if err == nil {
		err = c.checkLinks(ctx)
	}
	if err == nil {
		err = c.checkLeftovers(ctx)
	}
	if err == nil {
		err = c.checkPages(ctx)
	}
	return c.report, err
}

func (c *checker) addFinding(severity Severity, subject, format string, args ...any) {
	c.report.Findings = append(c.report.Findings, Finding{
		Severity: severity,
		Subject:  subject,
		Detail:   fmt.Sprintf(format, args...),
	})
}

// checkRecord checks one record, and stores which buckets and other records it refers to.
func (c *checker) checkRecord(one stored) {
	info := parseKey(one.Key)
	if name := kindNames[info.kind]; name != "" {
		c.report.Records[name]++
	}
	if one.readErr != nil {
		c.addFinding(SeverityError, one.Key, "the record's data is lost: %s", one.readErr)
		return
	}
	m, wrong := checkStored(one.Key, one.Body)
	switch {
	case wrong != nil && wrong.newer:
		c.addFinding(SeverityWarning, one.Key, "%s", wrong.why)
		return
	case wrong != nil:
		c.addFinding(SeverityError, one.Key, "%s", wrong.why)
		return
	case info.kind == kindUnknown:
		c.addFinding(SeverityWarning, one.Key, "this version does not know this kind of record")
		return
	}
	c.links.note(one.Key, m)
	if s, ok := m.(*recordpb.Sync); ok {
		c.syncs = append(c.syncs, s)
	}
	if t, ok := m.(*recordpb.Transfer); ok {
		if object, isS3 := place.S3Name(t.GetSpec().GetDestination()); isS3 && t.GetSpec().GetDirection() != string(request.Upload) {
			bucket, _, _ := strings.Cut(object, "/")
			c.buckets[bucket] = true
		}
	}
	c.checkSecret(one.Key, m)
}

// checkSecret checks that the secrets of a record can be opened.
func (c *checker) checkSecret(key string, m proto.Message) {
	s, holds := m.(interface{ GetSealed() []byte })
	if c.Sealer == nil || !holds || len(s.GetSealed()) == 0 {
		return
	}
	if _, err := c.Sealer.Open(key, s.GetSealed()); err != nil {
		c.addFinding(SeverityError, key, "%s", err)
	}
}

// link is a reference from one record to a record that it needs.
type link struct{ from, to, why string }

// links holds the keys of all records in shards, and the references between records.
type links struct {
	keys   map[string]bool
	needed []link
}

func newLinks() links { return links{keys: map[string]bool{}} }

func recordKey(kind, id string) string { return record.FolderOf(id) + kind + "/" + id }

func (l *links) note(key string, m proto.Message) {
	l.keys[key] = true
	needs := func(kind, id, why string) {
		if id != "" {
			l.needed = append(l.needed, link{key, recordKey(kind, id), why})
		}
	}
	switch m := m.(type) {
	case *recordpb.Transfer:
		if ended := transfer.Phase(m.GetPhase()).Terminal(); !ended {
			needs(kindGroup, m.GetSpec().GetGroup(), "the group it belongs to")
			needs(kindCompletion, m.GetSpec().GetCompletionGroup(), "the completion group it belongs to")
		}
	case *recordpb.CompletionGroup:
		switch completion.Phase(m.GetPhase()) {
		case completion.PhaseEnabled:
			for _, id := range m.GetMembers() {
				needs(kindTransfer, id, "a member that it waits for")
			}
		case completion.PhaseTriggered:
			needs(kindTask, m.GetTask(), "its task")
		}
	}
}

// checkLinks reports missing records. Because nodes may be running, each record is looked up again
// before it is reported.
func (c *checker) checkLinks(ctx context.Context) error {
	for _, need := range c.links.needed {
		if c.links.keys[need.to] {
			continue
		}
		still, err := c.confirmMissing(ctx, need)
		if err != nil {
			return err
		}
		if still {
			c.addFinding(SeverityError, need.from, "%s is missing: %s", need.why, need.to)
		}
	}
	return nil
}

func (c *checker) confirmMissing(ctx context.Context, need link) (bool, error) {
	to, err := readOne(ctx, c.Records, need.to)
	if err != nil || to != nil {
		return false, err
	}
	from, err := readOne(ctx, c.Records, need.from)
	if err != nil || from == nil || from.readErr != nil {
		return false, err
	}
	m, wrong := checkStored(need.from, from.Body)
	if wrong != nil {
		return false, nil
	}
	now := newLinks()
	now.note(need.from, m)
	return slices.Contains(now.needed, need), nil
}

// minAge is how long leftovers must be unchanged to be reported.
const minAge = 24 * time.Hour
