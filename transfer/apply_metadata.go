package transfer

import (
	"cmp"
	"time"

	"godwit/transfer/content"
)

// keptMetadata returns the metadata of a response that the destination can store.
func (s *State) keptMetadata(ev *Opened) content.Metadata {
	m := ev.Metadata
	if s.Spec.Outgoing.Spooled { // the time and the permissions are those of the node's own file
		m = content.Metadata{ContentType: m.ContentType}
	}
	switch {
	case !s.Spec.Destination.Scheme().HasBuckets():
		return m.WithoutHeaders()
	case s.Spec.NoMetadata:
		bare := m.WithoutHeaders()
		if s.Spec.Source.Scheme().IsStore() && len(s.Spec.Source.Headers) > 0 { // the user has set the type
			bare.ContentType = m.ContentType
		}
		return bare
	}
	return m
}

// ResultMetadata returns the metadata to store with the result of a download. An object keeps the
// modification time of its source besides its own, and a file gets that time only on request.
func (s *State) ResultMetadata() content.Metadata {
	m := s.Gen.Metadata
	switch {
	case s.Spec.RemoteTime:
		m.ModTime = cmp.Or(m.ModTime, s.Gen.Validator.Modified()) // records of earlier versions have no metadata
	case !s.Spec.Destination.Scheme().HasBuckets():
		m.ModTime = time.Time{}
	}
	return m
}
