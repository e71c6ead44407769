package places

import (
	"context"
	"slices"

	"godwit/actors/send"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Uploads sends content to servers, and deletes uploads there. *protocol.Client is one.
type Uploads interface {
	send.Uploader
	Discard(ctx context.Context, u *upload.Upload, url string) *errcode.Error
}

// Callers has the stores of the commands that share a node, each with the settings of its command.
// Implementations must be safe for concurrent use and must not block.
type Callers interface {
	// OfRequest returns the stores of the command that made a request.
	OfRequest(ctx context.Context) Stores
	// OfTransfer returns the stores of the command that works on a transfer. If there is no such
	// command, it returns stores without credentials and false.
	OfTransfer(spec *request.Spec) (stores Stores, found bool)
}

// For returns the stores for the work of a request outside of a transfer's actor.
func (s Stores) For(ctx context.Context) Stores {
	if s.Callers == nil {
		return s
	}
	return s.Callers.OfRequest(ctx)
}

// forTransfer returns the stores for the work of a transfer.
func (s Stores) forTransfer(spec *request.Spec) Stores {
	if s.Callers == nil {
		return s
	}
	stores, _ := s.Callers.OfTransfer(spec)
	return stores
}

// UploadsOf returns the client that sends an upload.
func (s Stores) UploadsOf(spec *request.Spec) Uploads { return s.forTransfer(spec).Uploads }

// LacksCredentials reports whether the destination of a transfer needs the credentials of a command
// that is not running.
func (s Stores) LacksCredentials(spec *request.Spec) bool {
	if scheme := Scheme(spec.Destination); s.Callers == nil || scheme != "s3" && scheme != "sftp" {
		return false
	}
	_, found := s.Callers.OfTransfer(spec)
	return !found
}

// Uses reports whether a transfer reads from or writes to a URL with a scheme. Mirrors do not count.
func Uses(spec *request.Spec, scheme string) bool {
	return slices.ContainsFunc(urlsOf(spec), func(url string) bool { return Scheme(url) == scheme })
}

func urlsOf(spec *request.Spec) []string {
	urls := []string{spec.Destination, spec.Source, spec.BodySource, spec.ContinueFrom}
	for _, part := range spec.Outgoing.Form.Parts {
		urls = append(urls, part.Source)
	}
	return urls
}
