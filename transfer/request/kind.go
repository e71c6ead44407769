package request

import "godwit/transfer/place"

// Kind is the direction of a transfer as users see it. [Direction] only says how the destination is
// written, so it is Download for a local file that goes to a bucket.
type Kind string

// The kinds of transfers. A copy has two local ends, or two remote ends.
const (
	KindDownload Kind = "download"
	KindUpload   Kind = "upload"
	KindCopy     Kind = "copy"
)

// Kinds lists all kinds.
var Kinds = [...]Kind{KindDownload, KindUpload, KindCopy}

// KindOf returns the kind of a transfer between two places. A form has the zero source.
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

// KindMove is the kind that lists show for a move. Rates count a move by its ends, so it is not in [Kinds].
const KindMove Kind = "move"

// ListedKind returns the kind that lists show and select by.
func (s *Spec) ListedKind() Kind {
	if s.RemoveSource {
		return KindMove
	}
	return s.Kind()
}
