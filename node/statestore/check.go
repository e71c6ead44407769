package statestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/node/secret"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/syncs/pages"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Severity is the severity of a finding.
type Severity string

// The severity levels. An error means damage. A warning means wasted space or an unclear state.
const (
	SeverityError   Severity = "error"
	SeverityWarning Severity = "warning"
)

// Finding is a problem found by a check.
type Finding struct {
	Severity Severity `json:"severity"`
	// Subject is the key of the affected record, or the URL of an orphaned upload or file.
	Subject string `json:"subject"`
	// Detail describes the problem for users.
	Detail string `json:"detail"`
	// Size is in bytes, or 0 if unknown. Removed reports whether the subject was deleted.
	Size    int64 `json:"size,omitempty"`
	Removed bool  `json:"removed"`
	// Unreadable is set if this version cannot read the subject with its keys.
	Unreadable bool `json:"unreadable,omitempty"`
}

// unknownKind is the detail text for a record type that this version does not know.
const unknownKind = "record type is unknown to this version"

// unreadable returns the finding for a record that cannot be read.
func unreadable(key string, cause error) Finding {
	f := Finding{Severity: SeverityError, Subject: key, Detail: cause.Error(), Unreadable: true}
	if at := record.AddressOf(key); at.Kind.Noun() != "" && at.Key() == key {
		f.Detail = record.Unreadable(at, cause).Message
	}
	if parseKey(key).kind == kindLink && !record.IsIntact(cause) {
		f.Detail += "; run 'godwit state fsck --repair' to remove it and reset the network link's budget"
	}
	return f
}

// Report is the result of Check.
type Report struct {
	// Store is the URL of the state store, without secrets.
	Store string `json:"store"`
	// Records are counted by kind: transfers, completion groups, groups, tasks, syncs and
	// nodes.
	Records  map[string]int `json:"records"`
	Findings []Finding      `json:"findings"`
	// Keys counts the secrets by key id.
	Keys map[string]int `json:"keys,omitempty"`
}

// Damaged reports whether any finding is an error.
func (r Report) Damaged() bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Severity == SeverityError })
}

// Opener decrypts sealed secrets.
type Opener interface {
	Open(name string, sealed []byte) ([]byte, error)
}

// CheckConfig configures a check.
type CheckConfig struct {
	Records storage.RecordStore
	// Pages is the store for sync pages. If it is nil, they are not checked.
	Pages pages.Objects
	// Objects are the stores by scheme, "file" and "s3".
	Objects map[string]backend.PendingLister
	// Spool is the folder for spooled upload sources, and Places are the destination folders. All are URLs that end in
	// a slash. Check searches them for orphaned uploads and files, along with any buckets that records refer to.
	Spool  string
	Places []string
	// Sealer decrypts secrets. If it is nil, secrets are not checked.
	Sealer Opener
	// Repair enables deleting orphaned uploads and files. If Unclaimed is also set, this includes those whose
	// destination appears in no record, even though they may belong to someone else.
	Repair, Unclaimed bool
	// SkipLeftovers limits the check to records and indexes.
	SkipLeftovers bool
}

// checker is the state of one Check.
type checker struct {
	CheckConfig
	report Report
	// buckets is the set of buckets that records refer to.
	buckets    map[string]bool
	references references
	syncs      []*recordpb.Sync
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
	c := &checker{CheckConfig: cfg, buckets: map[string]bool{}, references: newReferences()}
	c.report = Report{Records: map[string]int{}, Findings: []Finding{}, Keys: map[string]int{}}
	for _, name := range kindNames {
		c.report.Records[name] = 0
	}
	all := func(key string) bool { return parseKey(key).kind != kindProbe }
	err := eachRecord(ctx, cfg.Records, "", all, func(one stored) error {
		if cause := c.checkRecord(one); cause != nil {
			c.addUnreadable(ctx, one, cause)
		}
		return nil
	})
	if err == nil {
		err = c.checkLinks(ctx)
	}
	if err == nil && !cfg.SkipLeftovers {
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

// checkRecord checks one record, and stores which buckets and other records it refers to. It
// returns why the record cannot be read.
func (c *checker) checkRecord(one stored) error {
	info := parseKey(one.Key)
	if name := kindNames[info.kind]; name != "" {
		c.report.Records[name]++
	}
	if errors.Is(one.readErr, record.ErrUnserved) {
		return one.readErr
	}
	if one.readErr != nil {
		return fmt.Errorf("record data is lost: %w", one.readErr)
	}
	m, wrong := checkStored(one.Key, one.Body)
	switch {
	case wrong != nil:
		return wrong
	case info.kind == kindLink && proto.Unmarshal(one.Body, &recordpb.Link{}) != nil:
		return errors.New("cannot decode record")
	case info.kind == kindUnknown:
		c.addFinding(SeverityWarning, one.Key, unknownKind)
		return nil
	}
	c.references.note(one.Key, m)
	if s, ok := m.(*recordpb.Sync); ok {
		c.syncs = append(c.syncs, s)
	}
	if t, ok := m.(*recordpb.Transfer); ok {
		if object, isS3 := place.S3Name(t.GetSpec().GetDestination()); isS3 && t.GetSpec().GetDirection() != string(request.Upload) {
			bucket, _, _ := strings.Cut(object, "/")
			c.buckets[bucket] = true
		}
	}
	return c.checkSecrets(one.Record)
}

// checkSecrets checks that a record's secrets can be decrypted.
func (c *checker) checkSecrets(rec storage.Record) error {
	d, failure := record.Decode(rec.Key, rec.Body)
	if d == nil || c.Sealer == nil {
		return failure
	}
	d.EachSecret(func(name string, sealed []byte) []byte {
		c.report.Keys[secret.KeyID(sealed)]++
		if _, err := c.Sealer.Open(name, sealed); err != nil {
			failure = err
		}
		return nil
	})
	return failure
}

// addUnreadable reports an unreadable record. A repair deletes unusable network link and batch records, because no
// other command removes those.
func (c *checker) addUnreadable(ctx context.Context, one stored, cause error) {
	f := unreadable(one.Key, cause)
	if errors.Is(cause, record.ErrLaterFormat) {
		f.Severity = SeverityWarning
	}
	kind := parseKey(one.Key).kind
	isDisposable := kind == kindLink || kind == kindBatch
	mayDiscard := c.Repair && isDisposable
	if mayDiscard && c.isUseless(ctx, one, cause) {
		if err := record.Discard(ctx, c.Records, one.Key); err != nil {
			f.Detail += "; failed to delete: " + err.Error()
		} else {
			f.Removed = true
			f.Severity = SeverityWarning
		}
	}
	c.report.Findings = append(c.report.Findings, f)
}

// isUseless reports whether an unreadable record can never be of use again. That is the case if it is damaged, or if it
// is a batch that is encrypted with an unknown key and belongs to a deleted sync.
func (c *checker) isUseless(ctx context.Context, one stored, cause error) bool {
	if reason := record.ReasonOf(cause); reason != record.UnknownKey {
		return reason == record.Damaged
	}
	m, _ := checkStored(one.Key, one.Body)
	sync, err := readOne(ctx, c.Records, recordKey(kindSync, m.(*recordpb.Batch).GetSync()))
	return err == nil && sync == nil
}

// reference is a dependency of one record on another.
type reference struct{ from, to, why string }

// references holds the keys of all records in shards, and the references between records.
type references struct {
	keys   map[string]bool
	needed []reference
}

func newReferences() references { return references{keys: map[string]bool{}} }

func recordKey(kind, id string) string { return record.FolderOf(id) + kind + "/" + id }

func (r *references) note(key string, m proto.Message) {
	r.keys[key] = true
	needs := func(kind, id, why string) {
		if id != "" {
			r.needed = append(r.needed, reference{key, recordKey(kind, id), why})
		}
	}
	switch m := m.(type) {
	case *recordpb.Transfer:
		if ended := transfer.Phase(m.GetPhase()).Terminal(); !ended {
			needs(kindGroup, m.GetSpec().GetGroup(), "transfer group")
			needs(kindCompletion, m.GetSpec().GetCompletionGroup(), "completion group")
		}
	case *recordpb.CompletionGroup:
		switch completion.Phase(m.GetPhase()) {
		case completion.PhaseEnabled:
			for _, id := range m.GetMembers() {
				needs(kindTransfer, id, "group member")
			}
		case completion.PhaseTriggered:
			needs(kindTask, m.GetTask(), "completion task")
		}
	}
}

// checkLinks reports missing records. Because nodes may be running, each record is looked up again
// before it is reported.
func (c *checker) checkLinks(ctx context.Context) error {
	for _, need := range c.references.needed {
		if c.references.keys[need.to] {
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

func (c *checker) confirmMissing(ctx context.Context, need reference) (bool, error) {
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
	now := newReferences()
	now.note(need.from, m)
	return slices.Contains(now.needed, need), nil
}

// minAge is how long an unreferenced upload or file must have been unchanged before it is reported as a leftover.
const minAge = 24 * time.Hour
