package pages

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

const (
	// format is the version of the encoding.
	format = 1
	// maxErrorText limits the length in bytes of an error's subject and message, so that a page of entries fits in
	// storage even if all of them failed.
	maxErrorText = 512
)

// encode marshals a page deterministically.
func encode(page *recordpb.Page) ([]byte, error) {
	page.Format = format
	return proto.MarshalOptions{Deterministic: true}.Marshal(page)
}

func decode(body []byte) (*recordpb.Page, error) {
	page := &recordpb.Page{}
	if err := proto.Unmarshal(body, page); err != nil {
		return nil, err
	}
	if page.GetFormat() != format {
		return nil, fmt.Errorf("unsupported page format %d, expected %d", page.GetFormat(), format)
	}
	return page, nil
}

// EntriesProto returns the stored form of entries, which must be sorted by path.
func EntriesProto(entries []plan.Entry) *recordpb.Page {
	page := &recordpb.Page{Entries: make([]*recordpb.PageEntry, len(entries))}
	previous := ""
	for i := range entries {
		e := &entries[i]
		shared := 0
		for shared < min(len(previous), len(e.Path)) && previous[shared] == e.Path[shared] {
			shared++
		}
		p := &recordpb.PageEntry{
			Shared:      uint32(shared),
			Suffix:      []byte(e.Path[shared:]),
			Action:      uint32(e.Action),
			Outcome:     uint32(e.Outcome),
			Run:         e.Run,
			Source:      versionProto(e.Source),
			Destination: versionProto(e.Destination),
			Error:       errorProto(e.Err),
			Removed:     e.Removed,
			Copied:      e.Copied,
			Stripped:    e.Stripped,
			Withheld:    e.Withheld,
			Owed:        e.FilesDelivered,
			Voucher:     e.DoneFileID,
			Missed:      e.FailedEarlier,
			Renamed:     e.Renamed,
			Differed:    e.Differed,
			Opened:      e.Opened,
			Unrecorded:  e.Unrecorded,
			Variant:     uint32(e.Variant),

			Unclaimed:     e.Unclaimed,
			ListedSize:    e.ListedSize,
			ComparedBytes: e.ComparedBytes,
		}
		if s := e.Observation; s != nil {
			p.Sighted = versionProto(&s.Version)
			p.SightedSince = s.Since.UnixNano()
		}
		if s := e.Synced; s != nil {
			p.SyncedSource = versionProto(&s.Source)
			p.SyncedDestination = versionProto(&s.Destination)
			p.Recent = s.Recent
			p.RecentDestination = s.RecentDestination
			p.Arrived = s.Arrived
			p.Announced = s.Announced
			p.Proven = s.Proven
			p.Superseded = s.Superseded
			p.Verified = s.Verified
			p.MissingSince = s.MissingSince
			if s.HasCRC64 {
				p.Crc64 = &s.CRC64
			}
		}
		page.Entries[i] = p
		previous = e.Path
	}
	return page
}

// EntriesOf is the inverse of [EntriesProto].
func EntriesOf(page *recordpb.Page) ([]plan.Entry, error) {
	entries := make([]plan.Entry, len(page.GetEntries()))
	previous := ""
	for i, p := range page.GetEntries() {
		knownValues := p.GetAction() <= uint32(plan.Restore) && p.GetOutcome() <= uint32(plan.Unstable)
		halfSynced := (p.GetSyncedSource() == nil) != (p.GetSyncedDestination() == nil)
		if int64(p.GetShared()) > int64(len(previous)) || !knownValues || halfSynced {
			return nil, fmt.Errorf("entry %d is malformed", i)
		}
		e := &entries[i]
		*e = plan.Entry{
			Path:           previous[:p.GetShared()] + string(p.GetSuffix()),
			Action:         plan.Action(p.GetAction()),
			Outcome:        plan.Outcome(p.GetOutcome()),
			Run:            p.GetRun(),
			Source:         optionalVersionOf(p.GetSource()),
			Destination:    optionalVersionOf(p.GetDestination()),
			Err:            errorOf(p.GetError()),
			Removed:        p.GetRemoved(),
			Copied:         p.GetCopied(),
			Stripped:       p.GetStripped(),
			Withheld:       p.GetWithheld(),
			FilesDelivered: p.GetOwed(),
			DoneFileID:     p.GetVoucher(),
			FailedEarlier:  p.GetMissed(),
			Renamed:        p.GetRenamed(),
			Differed:       p.GetDiffered(),
			Opened:         p.GetOpened(),
			Unrecorded:     p.GetUnrecorded(),
			Variant:        uint8(p.GetVariant()),
			Unclaimed:      p.GetUnclaimed(),
			ListedSize:     p.ListedSize,
			ComparedBytes:  p.GetComparedBytes(),
		}
		if p.GetSighted() != nil {
			e.Observation = &plan.Observation{Version: versionOf(p.GetSighted()), Since: time.Unix(0, p.GetSightedSince()).UTC()}
		}
		if p.GetSyncedSource() != nil {
			e.Synced = &plan.Synced{
				Source:            versionOf(p.GetSyncedSource()),
				Destination:       versionOf(p.GetSyncedDestination()),
				CRC64:             p.GetCrc64(),
				HasCRC64:          p.Crc64 != nil,
				Recent:            p.GetRecent(),
				Verified:          p.GetVerified(),
				RecentDestination: p.GetRecentDestination(),
				Arrived:           p.GetArrived(),
				Announced:         p.GetAnnounced(),
				Proven:            p.GetProven(),
				Superseded:        p.GetSuperseded(),
				MissingSince:      p.GetMissingSince(),
			}
		}
		previous = e.Path
	}
	return entries, checkOrder(entries)
}

func checkOrder(entries []plan.Entry) error {
	for i := 1; i < len(entries); i++ {
		if entries[i].Path <= entries[i-1].Path {
			return errors.New("entries are not sorted by path")
		}
	}
	return nil
}

func versionProto(v *content.Version) *recordpb.FileVersion {
	if v == nil {
		return nil
	}
	p := &recordpb.FileVersion{
		Kind:           uint32(v.Kind),
		Size:           v.Size,
		PrecisionNanos: int64(v.Precision),
		Etag:           []byte(v.ETag),
		Mode:           v.Mode,
	}
	p.ModifiedSeconds, p.ModifiedNanos = timeProto(v.ModTime)
	p.ChangedSeconds, p.ChangedNanos = timeProto(v.Changed)
	return p
}

func versionOf(p *recordpb.FileVersion) content.Version {
	return content.Version{
		Kind:      content.Kind(min(p.GetKind(), uint32(content.Special))),
		Size:      p.GetSize(),
		Precision: time.Duration(p.GetPrecisionNanos()),
		ETag:      string(p.GetEtag()),
		ModTime:   timeOf(p.ModifiedSeconds, p.GetModifiedNanos()),
		Changed:   timeOf(p.ChangedSeconds, p.GetChangedNanos()),
		Mode:      p.GetMode(),
	}
}

func optionalVersionOf(p *recordpb.FileVersion) *content.Version {
	if p == nil {
		return nil
	}
	return new(versionOf(p))
}

func timeProto(t time.Time) (seconds *int64, nanos uint32) {
	if t.IsZero() {
		return nil, 0
	}
	return new(t.Unix()), uint32(t.Nanosecond())
}

func timeOf(seconds *int64, nanos uint32) time.Time {
	if seconds == nil {
		return time.Time{}
	}
	return time.Unix(*seconds, int64(nanos)).UTC()
}

func errorProto(e *errcode.Error) *recordpb.PageError {
	if e == nil {
		return nil
	}
	return &recordpb.PageError{
		Code:            []byte(e.Code),
		Op:              []byte(e.Operation()),
		Subject:         shorten(e.Subject),
		Field:           []byte(e.Field),
		Message:         shorten(e.Message),
		Status:          int32(e.Status),
		RetryAfterNanos: int64(e.RetryAfter),
	}
}

func errorOf(p *recordpb.PageError) *errcode.Error {
	if p == nil {
		return nil
	}
	return errcode.FromStored(errcode.Error{
		Code:       errcode.Code(p.GetCode()),
		Op:         string(p.GetOp()),
		Subject:    string(p.GetSubject()),
		Field:      string(p.GetField()),
		Message:    string(p.GetMessage()),
		Status:     int(p.GetStatus()),
		RetryAfter: time.Duration(p.GetRetryAfterNanos()),
	})
}

func shorten(text string) []byte {
	const ellipsis = "..."
	if len(text) > maxErrorText {
		text = strings.ToValidUTF8(text[:maxErrorText-len(ellipsis)], "") + ellipsis
	}
	return []byte(text)
}
