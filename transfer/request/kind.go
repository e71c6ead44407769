package request

import "godwit/transfer/place"

// Kind is a transfer's direction as shown to users. It differs from [Direction], which only describes how the
// destination is written and is therefore Download for a local file sent to a bucket.
type Kind string

// Kind values. In a copy, the source and destination are both local or both remote.
const (
	KindDownload Kind = "download"
	KindUpload   Kind = "upload"
	KindCopy     Kind = "copy"
)

// Kinds lists all kinds.
var Kinds = [...]Kind{KindDownload, KindUpload, KindCopy}

// KindOf returns the kind of a transfer between two schemes. For a form upload, source is the zero Scheme.
func KindOf(source, destination place.Scheme) Kind {
	switch {
	case source.OverNetwork() == destination.OverNetwork():
		return KindCopy
	case source.OverNetwork():
		return KindDownload
	}
	return KindUpload
}

// Kind returns the kind of the transfer.
func (s *Spec) Kind() Kind {
	if s.Stream {
		return KindUpload
	}
	return KindOf(s.Source.Scheme(), s.Destination.Scheme())
}

// KindMove is the kind shown for a move in transfer lists. It is not in [Kinds], because rate statistics classify a
// move by its source and destination.
const KindMove Kind = "move"

// ListedKind returns the kind used for display and filtering in lists.
func (s *Spec) ListedKind() Kind {
	if s.RemoveSource {
		return KindMove
	}
	return s.Kind()
}
