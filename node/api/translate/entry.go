package translate

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// ToLocation converts a request's endpoint to the location of a file or folder. field is the endpoint's name, for
// errors.
func ToLocation(m *pb.Endpoint, field string) (backend.Location, *errcode.Error) {
	if e := refuseHiddenQuery(field, m); e != nil {
		return backend.Location{}, e
	}
	parsed, e := place.Parse(m.GetUrl(), field+".url")
	if all := place.Of(m.GetUrl()); all.IsAllBuckets() {
		parsed = place.Of(all.Scheme().Prefix())
	} else if e != nil {
		return backend.Location{}, e
	}
	at := backend.Location{End: place.End{Place: parsed}}
	if at.Account, e = ToAccount(m).Normalize(at.URL(), field); e != nil {
		return at, e
	}
	if at.HostLimits, e = toHostLimits(m.GetHostLimits(), field); e != nil {
		return at, e
	}
	if at.Headers, at.Network, e = toConnection(m, field+"."); e != nil {
		return at, e
	}
	at.Headers, e = place.NormalizeHeaders(at.Headers)
	return at, WithField(e, field+".")
}

// EntryMessage returns the message for a listing entry. failure is the entry's error, or nil.
func EntryMessage(info backend.Info, failure error) *pb.Entry {
	m := &pb.Entry{Path: validText(info.Path), RawPath: rawPath(info.Path), Dir: info.Dir}
	if failure != nil {
		m.Error = ErrorMessage(backend.AsError(failure))
		return m
	}
	if info.Size >= 0 {
		m.Size = new(info.Size)
	}
	m.ModTime = moment(info.ModTime)
	m.Link = nonzero(info.Link)
	if info.Unfollowed {
		m.Error = ErrorMessage(errcode.Errorf(errcode.PathInvalid, "%s", plan.OutsideLink))
	}
	m.Special = nonzero(info.Special)
	m.Target = nonzero(validText(info.Target))
	m.Etag = nonzero(chars.EscapeInvalid(info.ETag))
	return m
}

// PlannedEntry returns the message for an entry in a removal plan. It is like EntryMessage, but includes everything
// that [ToInfo] needs to identify the file's version when the client sends the entry back.
func PlannedEntry(info backend.Info, failure error) *pb.Entry {
	m := EntryMessage(info, failure)
	if m.GetModTime() != nil {
		m.Precision = durationpb.New(info.Precision)
	}
	return m
}

// ToInfo is the inverse of [PlannedEntry].
func ToInfo(m *pb.Entry) backend.Info {
	info := backend.Info{
		Path:      cmp.Or(string(m.GetRawPath()), m.GetPath()),
		Dir:       m.GetDir(),
		Link:      m.GetLink(),
		Target:    m.GetTarget(),
		Special:   m.GetSpecial(),
		Size:      content.UnknownSize,
		Precision: m.GetPrecision().AsDuration(),
		ETag:      m.GetEtag(),
	}
	if m.Size != nil {
		info.Size = m.GetSize()
	}
	if m.GetModTime() != nil {
		info.ModTime = m.GetModTime().AsTime()
	}
	return info
}

// rawPath returns the bytes of a path that is not valid UTF-8, and nil for any other path.
func rawPath(path string) []byte {
	if utf8.ValidString(path) {
		return nil
	}
	return []byte(path)
}

func validText(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
