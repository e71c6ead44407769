package httpupload

import (
	"context"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// Client sends uploads over HTTP/1.1. It is safe for concurrent use.
type Client struct {
	sender *Sender
	// putFolders holds the folders that accepted a PUT; see folderOf.
	putFolders upload.Recent[struct{}]
}

// New returns a Client that reaches servers through routes.
func New(routes *network.Routes) *Client { return &Client{sender: NewSender(routes)} }

// protocol is an upload protocol. Implementations are stateless; all state is in the Upload. A nil Failure means
// success.
type protocol interface {
	// open creates the session, if the protocol uses sessions.
	open(ctx context.Context, c *Client, d *upload.Upload) (upload.Opened, *upload.Failure)
	// find asks the server how much of the upload in Upload.Session it has received.
	find(ctx context.Context, c *Client, d *upload.Upload) (upload.Found, *upload.Failure)
	// send sends the content starting at offset from, or the parts missing from the session.
	send(ctx context.Context, c *Client, d *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure)
	// discard deletes the upload at url. It is not a failure if the upload is already gone or the server does not
	// support deletion.
	discard(ctx context.Context, c *Client, d *upload.Upload, url string) *upload.Failure
}

// sessionless provides the methods of a protocol that creates no session.
type sessionless struct{}

func (sessionless) open(context.Context, *Client, *upload.Upload) (upload.Opened, *upload.Failure) {
	return upload.Opened{}, nil
}

func (sessionless) discard(context.Context, *Client, *upload.Upload, string) *upload.Failure {
	return nil
}

// protocols holds the implementation of every protocol except auto.
var protocols = map[outgoing.Protocol]protocol{
	outgoing.ProtocolPut:   whole{},
	outgoing.ProtocolPost:  whole{},
	outgoing.ProtocolRange: ranged{},
	outgoing.ProtocolGCS:   gcs{},
	outgoing.ProtocolS3:    presigned{},
	outgoing.ProtocolTus:   tus{},
	outgoing.ProtocolIETF:  ietf{},
}

func protocolOf(p outgoing.Protocol) (protocol, *upload.Failure) {
	if impl, ok := protocols[p]; ok {
		return impl, nil
	}
	return nil, &upload.Failure{Err: errcode.Errorf(errcode.Internal, "unknown protocol %q", p)}
}

// OpenSession creates the resource for an upload on the server.
func (c *Client) OpenSession(ctx context.Context, d *upload.Upload) (upload.Opened, *upload.Failure) {
	impl, f := protocolOf(d.Session.Protocol)
	if f != nil {
		return upload.Opened{}, f
	}
	return impl.open(ctx, c, d)
}

// FindSession asks the server how much of the upload it has received.
func (c *Client) FindSession(ctx context.Context, d *upload.Upload) (upload.Found, *upload.Failure) {
	impl, f := protocolOf(d.Session.Protocol)
	if f != nil {
		return upload.Found{}, f
	}
	found, f := impl.find(ctx, c, d)
	return found, conceal(d, f)
}

// Send sends the content starting at offset from, or the parts missing from the session, and returns the server's last
// response.
func (c *Client) Send(ctx context.Context, d *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	impl, f := protocolOf(d.Session.Protocol)
	if f != nil {
		return nil, f
	}
	answer, f := impl.send(ctx, c, d, from, p)
	return answer, conceal(d, f)
}

// conceal removes the upload session's URL from a failure, because failures are shown to users and the URL alone may be
// enough to write to the upload.
func conceal(d *upload.Upload, f *upload.Failure) *upload.Failure {
	if f != nil && f.Answer != nil && d.Session.Protocol.HasSession() {
		f.Answer.Redacted.ActualURL = place.RedactURL(d.URL)
	}
	return f
}

// Discard deletes an abandoned upload from the server.
func (c *Client) Discard(ctx context.Context, d *upload.Upload, url string) *errcode.Error {
	impl, f := protocolOf(d.Session.Protocol)
	if f == nil {
		f = impl.discard(ctx, c, d, url)
	}
	if f == nil {
		return nil
	}
	return f.Err
}

// found returns a function that uses protocol p to ask how many bytes the server has received for the upload at a given
// URL.
func (c *Client) found(ctx context.Context, d *upload.Upload, p protocol) func(url string) (int64, *upload.Failure) {
	return func(url string) (int64, *upload.Failure) {
		there := *d
		there.Session.URL = url
		found, f := p.find(ctx, c, &there)
		return found.Offset, f
	}
}
