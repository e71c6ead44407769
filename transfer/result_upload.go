package transfer

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// WritesFile reports whether an upload stores its content at [State.SendURL]. For any other upload, such as a POST or a
// tus session, the only result is that the server accepted it.
func (s *State) WritesFile() bool {
	puts := s.Session.Protocol.AppendsName() && outgoing.Idempotent(s.Spec.Method)
	return s.Spec.Destination.Scheme().ServesFiles() || puts
}

// MayWriteFile is like [State.WritesFile] but also returns true for an upload that has not chosen its protocol yet and
// may choose one that writes a file.
func (s *State) MayWriteFile() bool {
	protocol := cmp.Or(s.Session.Protocol, s.Spec.Outgoing.Protocol)
	puts := protocol.AppendsName() && outgoing.Idempotent(s.Spec.Method)
	return s.Spec.Destination.Scheme().ServesFiles() || puts || protocol == outgoing.ProtocolAuto
}

// StrictnessFor returns how strictly to check whether the completed upload s is still up to date when it is requested
// again as spec.
func (s *State) StrictnessFor(spec *request.Spec) current.Strictness {
	replaces := spec.Replaces() || spec.Destination.Scheme().TakesHTTPOptions()
	switch {
	case !spec.HasDerivedID():
		return current.Lenient
	case s.WritesFile() && replaces:
		return current.ByVersion
	}
	return current.ByContent
}

// rememberedUpload describes the result of a completed upload.
func (s *State) rememberedUpload() *current.Remembered {
	pin := s.Spec.Outgoing.SourcePin
	r := &current.Remembered{
		Source:   current.Source{Validator: s.Gen.Validator, Size: s.Done()},
		Finished: s.Finished,
		Upload:   &current.Upload{Created: s.Created, Modified: cmp.Or(pin.Original, pin.Modified), Skipped: s.Skipped},
	}
	if !s.Spec.BetweenServers() {
		r.Source = PinnedSource(&s.Spec)
	}
	return r
}

// PinnedSource describes an upload's source using the versions recorded in spec. The files of a form are treated as a
// single source whose ETag combines their ETags.
func PinnedSource(spec *request.Spec) current.Source {
	source := current.Source{Size: spec.ContentSize()}
	var tags []string
	var latest time.Time
	for _, segment := range spec.Content() {
		if segment.Source.IsZero() {
			continue
		}
		source.Requested = segment.Source.URL()
		tags = append(tags, content.BareTag(segment.Pin.ETag))
		if segment.Pin.Modified.After(latest) {
			latest = segment.Pin.Modified
		}
	}
	if !slices.Contains(tags, "") {
		source.Validator.ETag = `"pinned ` + strings.Join(tags, " ") + `"`
	}
	if !latest.IsZero() {
		source.Validator.LastModified = latest.UTC().Format(http.TimeFormat)
	}
	return source
}

// SendsOtherVersion reports whether an unfinished upload's source files have changed. now is a spec with the same
// sources at their current versions. If the upload may already have reached the server, only size and modification time
// are compared, because a chmod alone changes a file's ETag.
func (s *State) SendsOtherVersion(now *request.Spec) bool {
	ignoresTags := s.FailedWith(errcode.MaybeDuplicate)
	return !slices.EqualFunc(s.Spec.Content(), now.Content(), func(a, b request.Segment) bool {
		sameSizeAndTime := a.Pin.Size == b.Pin.Size && a.Pin.Modified.Equal(b.Pin.Modified)
		sameTag := ignoresTags || a.Pin.ETag == b.Pin.ETag
		return sameSizeAndTime && sameTag
	})
}
