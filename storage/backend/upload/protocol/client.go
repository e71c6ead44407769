package protocol

import (
	"context"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/remote"
)

// Client sends uploads over HTTP/1.1. It is safe for concurrent use.
type Client struct{ sender *upload.Sender }

// New makes a Client that reaches servers by these routes.
func New(routes *network.Routes) *Client { return &Client{upload.NewSender(routes)} }

// protocol is one way to upload. It holds no state: everything is in the
// Upload. A nil Failure is success.
type protocol interface {
	// open makes the session of a protocol that has them.
	open(ctx context.Context, c *Client, d *upload.Upload) (upload.Opened, *upload.Failure)
	// find asks what the server has of Upload.Session.
	find(ctx context.Context, c *Client, d *upload.Upload) (upload.Found, *upload.Failure)
	// send sends the content from byte from on, or the parts that the session
	// does not have.
	send(ctx context.Context, c *Client, d *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure)
	// discard asks the server to forget the upload at url. One that is gone, or
	// cannot be deleted, is no failure.
	discard(ctx context.Context, c *Client, d *upload.Upload, url string) *upload.Failure
}

// protocols has a row for every protocol but auto.
var protocols = map[remote.Protocol]protocol{
	remote.ProtocolPut:   whole{},
	remote.ProtocolPost:  whole{},
	remote.ProtocolRange: ranged{},
	remote.ProtocolGCS:   gcs{},
	remote.ProtocolS3:    presigned{},
	remote.ProtocolTus:   tus{},
	remote.ProtocolIETF:  ietf{},
}

func protocolOf(p remote.Protocol) (protocol, *upload.Failure) {
	if impl, ok := protocols[p]; ok {
		return impl, nil
	}
	return nil, &upload.Failure{Err: errcode.Errorf(errcode.Internal, "there is no protocol %q", p)}
}

// OpenSession makes a resource for an upload at the server.
func (c *Client) OpenSession(ctx context.Context, d *upload.Upload) (upload.Opened, *upload.Failure) {
	impl, f := protocolOf(d.Session.Protocol)
	if f != nil {
		return upload.Opened{}, f
	}
	return impl.open(ctx, c, d)
}

// FindSession asks what the server has.
func (c *Client) FindSession(ctx context.Context, d *upload.Upload) (upload.Found, *upload.Failure) {
	impl, f := protocolOf(d.Session.Protocol)
	if f != nil {
		return upload.Found{}, f
	}
	found, f := impl.find(ctx, c, d)
	return found, conceal(d, f)
}

// Send sends the content from byte from on, or the parts that the session does
// not have, and returns the server's last answer.
func (c *Client) Send(ctx context.Context, d *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	impl, f := protocolOf(d.Session.Protocol)
	if f != nil {
		return nil, f
	}
	answer, f := impl.send(ctx, c, d, from, p)
	return answer, conceal(d, f)
}

// conceal leaves out of a failure, whose answer is shown, where the upload is to
// be continued: that may be all that it takes to write there.
func conceal(d *upload.Upload, f *upload.Failure) *upload.Failure {
	if f != nil && f.Answer != nil && d.Session.Protocol.HasSession() {
		f.Answer.Shown.ActualURL = locator.RedactURL(d.URL)
	}
	return f
}

// Discard asks the server to forget an upload that is not wanted any more.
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

// found asks how much an upload at a URL has, by the protocol's own way.
func (c *Client) found(ctx context.Context, d *upload.Upload, p protocol) func(url string) (int64, *upload.Failure) {
	return func(url string) (int64, *upload.Failure) {
		there := *d
		there.Session.URL = url
		found, f := p.find(ctx, c, &there)
		return found.Offset, f
	}
}
