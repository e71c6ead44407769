package transfer

import (
	"time"

	"godwit/transfer/content"
)

// keptMetadata returns the metadata of a response that the destination can store.
func (s *State) keptMetadata(ev *Opened) content.Metadata {
	m := ev.Metadata
	if s.Spec.Outgoing.Spooled { // the time and permissions belong to the spool file
		m = content.Metadata{ContentType: m.ContentType}
	}
	switch {
	case !s.Spec.Destination.Scheme().HasBuckets():
		return m.WithoutHeaders()
	case s.Spec.NoMetadata:
		bare := m.WithoutHeaders()
		if s.Spec.Source.Scheme().IsStore() && len(s.Spec.Source.Headers) > 0 { // the user set the content type
			bare.ContentType = m.ContentType
		}
		return bare
	}
	return m
}

// ResultMetadata returns the metadata to store with a download's result. It includes the source's modification time if
// the destination is an object. For a file, it does so only if RemoteTime is set.
func (s *State) ResultMetadata() content.Metadata {
	m := s.Gen.Metadata
	if !s.Spec.RemoteTime && !s.Spec.Destination.Scheme().HasBuckets() {
		m.ModTime = time.Time{}
	}
	return m
}
