package watch

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"time"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/request"
)

// Content describes the content of a download.
type Content struct {
	// Tag identifies the content. Different content always has a different tag, even across transfers. It contains only
	// digits, letters and hyphens.
	Tag string
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Name is the last element of the destination path.
	Name string
	// Type is the media type from the source, or "".
	Type string
}

// Describe returns a description of a download's content as soon as its source has responded.
// pausedTimeout has the same meaning as in [ReadOptions]. Describe fails as [Hub.Read] does.
func (h *Hub) Describe(ctx context.Context, id string, pausedTimeout time.Duration) (Content, error) {
	r := h.stream(ctx, id, ReadOptions{PausedTimeout: pausedTimeout})
	defer func() { _ = r.Close() }()
	for {
		state, err := r.next()
		if err != nil {
			return Content{}, err
		}
		content := Content{
			Tag:  tagOf(&state.Gen),
			Size: state.Size(),
			Name: path.Base(state.Spec.Destination.Name()),
			Type: state.Response.ContentType(),
		}
		switch {
		case state.Spec.Direction == request.Upload:
			e := noResult(state)
			e.Message = "cannot read the content of an upload; read its source instead"
			return content, e
		case state.Phase == transfer.PhaseCompleted:
			info, err := h.statResult(ctx, state)
			content.Tag = publishedTag(state, info)
			content.Size = info.Size
			return content, err
		case state.Phase.Terminal():
			return content, noResult(state)
		case state.Gen.Token != "":
			return content, nil
		}
	}
}

// tagOf returns the tag for one version of the content, derived from that version's unique object token.
func tagOf(g *transfer.Generation) string {
	return fmt.Sprintf("%d-%x", g.Number, sha256.Sum256([]byte(g.Token)))[:34]
}

// statResult describes the destination file of a completed download. It fails if the file has other content.
func (h *Hub) statResult(ctx context.Context, s *transfer.State) (backend.Info, error) {
	info, err := h.destination(ctx, &s.Spec).Stat(ctx, backend.At(s.Spec.Destination.URL()))
	if err != nil {
		return info, backend.StoreError(err) // do not report a missing result as a missing source
	}
	return info, h.checkResult(ctx, s, info)
}

func (h *Hub) checkResult(ctx context.Context, s *transfer.State, file backend.Info) error {
	if hasWindow(s) { // the file is temporary, and lacks the bytes that were read
		return nil
	}
	return h.cfg.CheckContent(ctx, s, file)
}

// publishedTag returns the tag of a completed download. If it kept an existing file, the tag follows that file.
func publishedTag(s *transfer.State, info backend.Info) string {
	if s.Skipped || s.Gen.Token == "" {
		return fmt.Sprintf("x-%x", sha256.Sum256([]byte(info.ETag)))[:34]
	}
	return tagOf(&s.Gen)
}
