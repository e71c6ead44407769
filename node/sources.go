package node

import (
	"context"
	"strings"

	"godwit/actors/places"
	"godwit/internal/network"
	"godwit/node/callers"
	"godwit/storage/backend"
	"godwit/storage/backend/ftp"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/upload/protocol"
	"godwit/transfer/errcode"
	"godwit/transfer/remote"
)

// SSH is what a person has set up for ssh, and what a service is given for SFTP.
type SSH = callers.SSH

// sources reads from and writes to servers, each with the client of its URL's scheme.
type sources struct {
	routes  *network.Routes
	web     *backend.Client
	uploads *protocol.Client
	sftp    *sftp.Client
	ftp     *ftp.Client
}

func newSources(routes *network.Routes, ssh SSH) *sources {
	config := routes.Config()
	return &sources{routes: routes, web: backend.New(routes), uploads: protocol.New(routes), ftp: ftp.New(config), sftp: sftp.New(sftp.Config{
		Endpoint: config, User: ssh.User, KnownHosts: ssh.KnownHosts, Keys: ssh.Keys, Agent: ssh.Agent,
	})}
}

// Open has the client of a URL's scheme open it.
func (s *sources) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	switch scheme, _, _ := strings.Cut(req.URL, ":"); scheme {
	case "sftp":
		return s.sftp.Open(ctx, req)
	case "ftp", "ftps":
		return s.ftp.Open(ctx, req)
	}
	return s.web.Open(ctx, req)
}

// uploader is the client that an upload needs.
func (s *sources) uploader(u *upload.Upload) places.Uploads {
	if p := u.Session.Protocol; p == remote.ProtocolSFTP || p == "" && strings.HasPrefix(u.URL, "sftp:") {
		return s.sftp
	}
	return s.uploads
}

func (s *sources) Probe(ctx context.Context, u *upload.Upload) (upload.Choice, *upload.Failure) {
	return s.uploader(u).Probe(ctx, u)
}

func (s *sources) OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	return s.uploader(u).OpenSession(ctx, u)
}

func (s *sources) FindSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure) {
	return s.uploader(u).FindSession(ctx, u)
}

func (s *sources) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	return s.uploader(u).Send(ctx, u, from, p)
}

func (s *sources) Discard(ctx context.Context, u *upload.Upload, url string) *errcode.Error {
	return s.uploader(u).Discard(ctx, u, url)
}

// Close drops the connections that are idle.
func (s *sources) Close() {
	s.routes.Close()
	s.sftp.Close()
	s.ftp.Close()
}
