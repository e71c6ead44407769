package record

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"
	timestamppb "google.golang.org/protobuf/types/known/timestamppb"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/completion"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
	"godwit/transfer/warm"
)

// A record is written with the oldest format version whose readers can handle it correctly. A node that does not
// support a record's format leaves it for a node that does.
const (
	// Format is the format of most records. All nodes in a cluster must support it.
	Format = 1
	// formatSealedMembers is the format of an open completion group whose record lists its members. Older versions
	// would look for a separate marker record for each member instead.
	formatSealedMembers = 2
	// OldestFormat is the baseline record format. Only newer formats have to be listed in the cluster record.
	OldestFormat = formatSealedMembers
	// formatFileServers is the format of records that readers of format 2 would handle incorrectly.
	formatFileServers = 3
	// FormatSyncs is the format of records that readers of format 3 would handle incorrectly.
	FormatSyncs = 4
	// formatOptions is the format of records with an option that readers of format 4 would ignore.
	formatOptions = 5
	// formatMoves is the format of records that readers of format 5 would handle incorrectly.
	formatMoves = 6

	// Format 7 is for records that use object stores other than S3; see [place.Scheme].

	// formatSafeMoves is the format of records that could cause format 7 readers to lose a file or the event that
	// reports it.
	formatSafeMoves = 8
	// formatBound is the format of sync runs that must match an earlier preview.
	formatBound = formatSafeMoves
	// formatHostLimits is the format of records with per-host limits, which readers of format 8 would exceed.
	formatHostLimits = 9
	// formatStreams is the format of records with a stream or an event that readers of format 9 do not support.
	formatStreams = 10
	// formatHistory is the format of syncs that use done files or a custom history length, and of runs that must match
	// a preview and are limited to certain paths.
	formatHistory = formatStreams
	// formatFeeds is the format of syncs with feed settings, which readers of format 10 would ignore.
	formatFeeds = 11
	// formatNameLater is the format of downloads whose file name is chosen only after they start. Readers of format 11
	// would leave such a file under its temporary name.
	formatNameLater = 12
	// formatLinksAndModes is the format of syncs that follow symlinks or copy file modes in cases that readers of
	// format 12 do not support.
	formatLinksAndModes = 13
	// FormatLongLists is the format of syncs whose paths or checksums are stored outside the record. Readers of
	// format 13 would select every file.
	FormatLongLists = 14
	// LastReleaseFormat is the newest format that LastRelease supports. Nodes that do not support it are rejected.
	LastReleaseFormat = FormatLongLists
	// NewestFormat is the newest format that this version supports.
	NewestFormat = FormatLongLists
)

// LastRelease is the oldest release whose nodes can form a cluster with this version.
const LastRelease = "0.10.0"

// formatOf returns the format version that a record body is written with.
func formatOf(body proto.Message) uint32 {
	switch b := body.(type) {
	case *recordpb.Transfer:
		if hasNewOption(b.GetSpec()) {
			return max(FormatSyncs, b.GetSpec().GetMinFormat())
		}
		// Older versions do not support in-place uploads. They would rename the file or send it again.
		if b.GetInPlace() || decodeChecksum(b.GetSpec().GetDeclaredChecksum()).Algorithm == "sha384" {
			return formatFileServers
		}
	case *recordpb.Sync:
		return max(FormatSyncs, b.GetMinFormat())
	case *recordpb.Batch:
		return max(FormatSyncs, b.GetMinFormat())
	case *recordpb.CompletionGroup:
		if b.GetSealedMembers() && (b.GetPhase() == string(completion.PhaseOpen) || len(b.GetMemberPages()) > 0) {
			return max(formatSealedMembers, b.GetMinFormat())
		}
		return max(Format, b.GetMinFormat())
	case *recordpb.Task:
		return max(Format, b.GetMinFormat())
	}
	return Format
}

// specFormat returns the format that a transfer's URL schemes and options require, or 0 if format 4 supports them all.
func specFormat(s *request.Spec) uint32 {
	var schemes uint32
	for _, p := range s.Places() {
		schemes = max(schemes, p.Scheme().Format)
	}
	if s.NameLater {
		return formatNameLater
	}
	if s.Stream || s.Webhook != nil {
		return max(schemes, formatStreams)
	}
	if s.HasHostLimits() {
		return max(schemes, formatHostLimits)
	}
	if schemes > formatMoves {
		return schemes
	}
	if s.RemoveSource {
		return formatMoves
	}
	if s.NoMetadata || s.Source.Network.DigestOnly || s.Destination.Network.DigestOnly || hasOddName(s) {
		return formatOptions
	}
	return 0
}

// SyncFormat returns the format that a sync's settings require, or 0 if format 4 supports them all. It applies to the
// sync's record and to its batch records.
func SyncFormat(s *plan.Spec) uint32 {
	if s.LongList.Name != "" {
		return FormatLongLists
	}
	template := specFormat(&s.Template)
	fromServer := !s.Template.Source.Scheme().IsLocal()
	hasServer := fromServer || !s.Template.Destination.Scheme().IsLocal()
	if s.Links == plan.LinksFollowAll || (s.Links.Follows() && fromServer) || (s.Perms && hasServer) {
		return formatLinksAndModes
	}
	if s.IsFeed() || s.ExpectEvery != 0 {
		return formatFeeds
	}
	if s.KeepRuns != 0 || s.DoneFile != "" {
		return max(template, formatHistory)
	}
	if s.Outbox || s.Binding != nil {
		return max(template, formatSafeMoves)
	}
	if s.RemoveSource || s.StableFor > 0 || s.Nested() {
		return max(template, formatMoves)
	}
	if s.Options != (plan.Options{}) || s.Filter.ListsFolders() || !chars.Plain(place.Of(s.BackupDir).Path()) {
		return max(template, formatOptions)
	}
	return template
}

// TaskFormat returns the format that a task needs, or 0 if [OldestFormat] suffices. The task may be nil.
func TaskFormat(t *task.Spec) uint32 {
	if t != nil && t.Silence {
		return formatFeeds
	}
	if t == nil || t.Template == nil {
		return 0
	}
	return templateFormat(t.Template)
}

// WarmFormat returns the format that a warm set's settings require, or 0 if [OldestFormat] suffices.
func WarmFormat(s *warm.Spec) uint32 {
	return max(templateFormat(&s.Download), CompletionFormat(&s.Group))
}

// CompletionFormat returns the format that a completion group's settings require, or 0 if [OldestFormat] suffices.
func CompletionFormat(s *completion.Spec) uint32 {
	if s.WebhookOnFailure {
		return formatStreams
	}
	return TaskFormat(s.Task)
}

func templateFormat(s *request.Spec) uint32 {
	return restrictive(TransferFormat(&transfer.State{Spec: *s}))
}

// stored holds the fields common to all records, as last read or written. Version is the version
// that the next write expects, and is empty if the record does not exist. Unknown fields of
// Envelope are preserved.
type stored struct {
	Key      string
	Version  storage.Version
	Envelope *recordpb.Envelope
}

// ETag returns a value that changes with every write.
func (r *stored) ETag() string {
	return strconv.FormatUint(r.Envelope.GetEpoch(), 10) + "-" + strconv.FormatUint(r.Envelope.GetSequence(), 10)
}

// OpenEnvelope decodes and validates a record's envelope. Its errors contain no data from the record.
func OpenEnvelope(raw []byte) (*recordpb.Envelope, error) {
	env := &recordpb.Envelope{}
	switch err := proto.Unmarshal(raw, env); {
	case err != nil:
		return env, errors.New("cannot decode record envelope")
	case env.Format > NewestFormat:
		return env, fmt.Errorf("%w: record has format %d, but this version supports up to %d", ErrLaterFormat, env.Format, NewestFormat)
	case env.Format == 0 || xxhash.Sum64(env.Body) != env.Checksum:
		return env, errors.New("record is corrupt: checksum mismatch")
	case env.Epoch == 0 || env.Epoch > math.MaxInt64 || env.GetOwner().GetNode() == "":
		return env, errors.New("record has no valid owner")
	}
	return env, nil
}

// open decodes the envelope of a record that was read from the store, remembers it and the record's version for the
// next write, and returns the body.
func (r *stored) open(rec storage.Record) ([]byte, error) {
	env, err := OpenEnvelope(rec.Body)
	if err != nil {
		return nil, err
	}
	body := env.Body
	r.Wrote(env, rec.Version)
	return body, nil
}

// scratch is a temporary buffer that is large enough for a typical encoded message.
type scratch [4 << 10]byte

var scratches = sync.Pool{New: func() any { return new(scratch) }} //nolint:forbidigo // the pool only recycles memory

// enclose wraps m in an envelope and returns the bytes to write. The envelope gets a new write ID and sequence number,
// and the given format, owner and epoch. The caller must call Wrote after a successful write.
func (r *stored) enclose(m proto.Message, format uint32, owner *recordpb.Owner, epoch uint64) ([]byte, *recordpb.Envelope, error) {
	buf := scratches.Get().(*scratch) //nolint:forbidigo // the pool only recycles memory
	defer scratches.Put(buf)          //nolint:forbidigo // the pool only recycles memory
	body, err := proto.MarshalOptions{}.MarshalAppend(buf[:0], m)
	if err != nil {
		return nil, nil, fmt.Errorf("encode record %s: %w", r.Key, err)
	}
	env := &recordpb.Envelope{Format: format}
	env.ProtoReflect().SetUnknown(r.Envelope.ProtoReflect().GetUnknown())
	if namespace.Of(IDOfKey(r.Key)) != namespace.Default { // older versions would run it with the node's privileges
		env.Format = max(format, FormatSyncs)
	}
	env.WriteId = newWriteID()
	env.Epoch = epoch
	env.Sequence = r.Envelope.GetSequence() + 1
	env.Owner = owner
	env.Checksum = xxhash.Sum64(body)
	env.Body = body
	out, err := proto.Marshal(env)
	env.Body = nil
	if err != nil {
		return nil, nil, fmt.Errorf("encode record %s: %w", r.Key, err)
	}
	if len(out) > storage.MaxRecordSize {
		return nil, nil, fmt.Errorf("encode record %s: %d bytes exceeds the maximum record size", r.Key, len(out))
	}
	return out, env, nil
}

// Wrote updates the version and the envelope after a successful write.
func (r *stored) Wrote(env *recordpb.Envelope, v storage.Version) {
	r.Envelope = env
	r.Version = v
	r.Envelope.Body = nil
}

// Transfer is a transfer's record. Unknown fields in its body are preserved.
type Transfer struct {
	stored
	Body *recordpb.Transfer
	// Secret is the decrypted form of Body.Sealed. It is re-encrypted only when it changes.
	Secret *recordpb.Secret
	// plain is the encoded, unencrypted form of Secret.
	plain []byte
}

// NewTransfer returns an empty, unsaved record.
func NewTransfer(id string) *Transfer {
	return &Transfer{stored: stored{Key: TransferKey(id), Envelope: &recordpb.Envelope{}}, Body: &recordpb.Transfer{}}
}

// parseTransfer checks and decodes a record. Its error contains no data from the record.
func parseTransfer(rec storage.Record, sealer Sealer) (*Transfer, error) {
	r := NewTransfer(IDOfKey(rec.Key))
	r.Key = rec.Key
	body, err := r.open(rec)
	if err != nil {
		return nil, err
	}
	if err := proto.Unmarshal(body, r.Body); err != nil {
		return nil, errors.New("cannot decode record body")
	}
	if r.Body.Id != IDOfKey(rec.Key) {
		return nil, errors.New("record belongs to a different transfer")
	}
	if !isValid(r.Body.Generation) {
		return nil, errors.New("record has an invalid download plan")
	}
	plain, err := sealer.Open(rec.Key, r.Body.Sealed)
	if err != nil {
		return nil, err
	}
	r.Secret = &recordpb.Secret{}
	r.plain = plain
	if err := proto.Unmarshal(plain, r.Secret); err != nil {
		return nil, errors.New("cannot decode encrypted fields")
	}
	return r, nil
}

// isValid reports whether the sizes and part numbers of a content generation are non-negative. Negative sizes could
// cause an incomplete file to be published.
func isValid(g *recordpb.Generation) bool {
	return g.GetSize() >= 0 && g.GetPartSize() >= 0 && !slices.ContainsFunc(g.GetParts(), func(p *recordpb.Part) bool {
		return p.GetNumber() < 0 || p.GetSize() < 0
	})
}

// Encode returns the bytes and the envelope for the next write; see enclose.
func (r *Transfer) Encode(s *transfer.State, owner *recordpb.Owner, epoch uint64, sealer Sealer) ([]byte, *recordpb.Envelope, error) {
	if err := r.seal(secretOf(s), sealer); err != nil {
		return nil, nil, err
	}
	encodeState(r.Body, s)
	return r.enclose(r.Body, transferFormat(r.Body, s), owner, epoch)
}

// seal encrypts secret into the body, unless it is unchanged.
func (r *Transfer) seal(secret *recordpb.Secret, sealer Sealer) error {
	keepUnknown(secret, r.Secret)
	buf := scratches.Get().(*scratch) //nolint:forbidigo // the pool only recycles memory
	defer scratches.Put(buf)          //nolint:forbidigo // the pool only recycles memory
	plain, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(buf[:0], secret)
	if err != nil {
		return fmt.Errorf("encode record %s: %w", r.Key, err)
	}
	if r.Secret != nil && bytes.Equal(plain, r.plain) {
		return nil
	}
	plain = bytes.Clone(plain)
	sealed, err := sealer.Seal(r.Key, plain)
	if err != nil {
		return fmt.Errorf("encrypt record %s: %w", r.Key, err)
	}
	r.Body.Sealed = sealed
	r.Secret = secret
	r.plain = plain
	return nil
}

// TransferFormat returns the record format that a transfer requires.
func TransferFormat(s *transfer.State) uint32 {
	body := &recordpb.Transfer{}
	encodeState(body, s)
	return transferFormat(body, s)
}

// transferFormat is like TransferFormat, but for a transfer that is already encoded.
func transferFormat(body *recordpb.Transfer, s *transfer.State) uint32 {
	// Older versions would fail a transfer whose scheme they do not support.
	format := max(formatOf(body), s.Spec.Source.Scheme().Format, s.Spec.Destination.Scheme().Format)
	if needsFileServerProxy(&s.Spec) { // the proxy is encrypted, so formatOf cannot see it
		format = max(format, formatFileServers)
	}
	if needsAnyPair(&s.Spec) || needsSSHSettings(&s.Spec.Server().Network) || (s.Gen.ServerSide && s.Phase != transfer.PhaseCompleted) {
		format = max(format, FormatSyncs)
	}
	return format
}

// State decodes the transfer's state. Traits is not set.
func (r *Transfer) State() *transfer.State { return decodeState(r.Body, r.Secret) }

// View returns a view of the stored transfer.
func (r *Transfer) View() *View {
	view := &View{}
	decodeStateInto(&view.State, r.Body, r.Secret)
	r.Identify(view)
	return view
}

// Identify sets the fields of view that identify the owner and the record's last write.
func (r *Transfer) Identify(view *View) {
	view.Node = r.Envelope.GetOwner().GetNode()
	view.Epoch = r.Envelope.GetEpoch()
	view.Sequence = r.Envelope.GetSequence()
	view.ETag = r.ETag()
}

const writeIDSize = 16

func newWriteID() []byte {
	id := make([]byte, writeIDSize)
	_, _ = rand.Read(id) // never fails, see crypto/rand
	return id
}

// Timestamp encodes t, or returns nil if t is zero.
func Timestamp(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

// FromTimestamp is the inverse of Timestamp.
func FromTimestamp(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}
