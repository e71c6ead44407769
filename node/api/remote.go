package api

import (
	"context"
	"slices"
	"strings"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// Remotes stores remotes. Its methods work in the namespace of their context, and take plain
// (unqualified) names.
type Remotes interface {
	backend.Remotes
	Create(ctx context.Context, r remote.Remote) (remote.Remote, error)
	Get(ctx context.Context, name string) (remote.Remote, error)
	List(ctx context.Context, after string, limit int) (page []remote.Remote, more bool, err error)
	Update(ctx context.Context, name string, set func(*remote.Remote), newSecret bool) (remote.Remote, error)
	Delete(ctx context.Context, name string, force bool) error
}

var _ godwitv1connect.RemoteServiceHandler = (*service)(nil)

var remoteKind = kind[remote.Remote, pb.Remote]{place.CheckRemoteName, func(r remote.Remote) string { return r.Name }, translate.FromRemote}

func (s *service) CreateRemote(ctx context.Context, req *pb.CreateRemoteRequest) (*pb.Remote, error) {
	wanted, e := translate.ToRemote(req.GetRemote())
	if e != nil {
		return nil, e
	}
	return remoteKind.call(ctx, wanted.Name, func(ctx context.Context, _ string) (remote.Remote, error) { return s.Remotes.Create(ctx, wanted) })
}

func (s *service) GetRemote(ctx context.Context, req *pb.GetRemoteRequest) (*pb.Remote, error) {
	return remoteKind.call(ctx, req.GetName(), s.Remotes.Get)
}

func (s *service) ListRemotes(ctx context.Context, req *pb.ListRemotesRequest) (*pb.ListRemotesResponse, error) {
	page, next, err := remoteKind.page(ctx, s.pages, req, s.Remotes.List, func(remote.Remote) bool { return true })
	return &pb.ListRemotesResponse{Remotes: page, NextPageToken: next}, err
}

func (s *service) UpdateRemote(ctx context.Context, req *pb.UpdateRemoteRequest) (*pb.Remote, error) {
	set, e := translate.ToRemoteChange(req)
	if e != nil {
		return nil, e
	}
	return remoteKind.call(ctx, req.GetRemote().GetName(), func(ctx context.Context, name string) (remote.Remote, error) {
		return s.Remotes.Update(ctx, name, set, slices.Contains(req.GetUpdateMask().GetPaths(), "secret"))
	})
}

func (s *service) DeleteRemote(ctx context.Context, req *pb.DeleteRemoteRequest) (*pb.DeleteRemoteResponse, error) {
	return &pb.DeleteRemoteResponse{}, remoteKind.remove(ctx, req.GetName(), func(ctx context.Context, name string) error {
		return s.Remotes.Delete(ctx, name, req.GetForce())
	})
}

// resolveRemotes replaces a source or destination of the form NAME:PATH with its URL and account. parent is the
// transfer's field path in the request, for errors. The transfer may be nil.
func (s *service) resolveRemotes(ctx context.Context, t *pb.Transfer, parent string) (e *errcode.Error) {
	if t == nil {
		return nil
	}
	if t.Source, e = s.resolveRemote(ctx, t.GetSource(), false, parent+"source.url"); e != nil {
		return e
	}
	t.Destination, e = s.resolveRemote(ctx, t.GetDestination(), true, parent+"destination.url")
	return e
}

// variables unescapes the braces around template variables, which are percent-encoded when NAME:PATH is expanded to a
// URL.
var variables = strings.NewReplacer("%7B", "{", "%7D", "}")

// resolveTemplate is resolveRemotes for the template of a task, whose paths may have variables.
func (s *service) resolveTemplate(ctx context.Context, t *pb.Transfer) *errcode.Error {
	source := t.GetSource().GetUrl()
	destination := t.GetDestination().GetUrl()
	e := s.resolveRemotes(ctx, t, "completionGroup.submit.transfer.")
	if t.GetSource().GetUrl() != source {
		t.Source.Url = variables.Replace(t.Source.Url)
	}
	if t.GetDestination().GetUrl() != destination {
		t.Destination.Url = variables.Replace(t.Destination.Url)
	}
	return e
}

// resolveRemote returns the endpoint with its remote's URL and account filled in. An endpoint without a remote is
// returned unchanged.
func (s *service) resolveRemote(ctx context.Context, m *pb.Endpoint, write bool, field string) (*pb.Endpoint, *errcode.Error) {
	if e := remote.RefuseSignature(m.GetUrl(), field); e != nil {
		return nil, e
	}
	if s.RootsRespond != nil && place.SchemeOf(m.GetUrl()).IsLocal() {
		if err := s.RootsRespond(ctx); err != nil { // the access checks would hang on an unresponsive file root
			return nil, backend.AsError(err)
		}
	}
	name, _, short := remote.Cut(m.GetUrl())
	if m.GetRemote() != "" {
		name = m.GetRemote()
		short = false
	} else if !short {
		return m, nil
	}
	var resolved *pb.Endpoint
	e := place.CheckRemoteName(name)
	switch {
	case e != nil:
	case s.Remotes == nil:
		e = remote.NotFound(name)
	default:
		_, e = backend.Allowed(ctx, s.Remotes, name, func(r *remote.Remote) (e *errcode.Error) {
			resolved, e = translate.InRemote(m, r, write)
			return e
		})
	}
	switch {
	case e == nil:
		return resolved, nil
	case e.Code == errcode.RemoteNotFound && short:
		return m, nil // rejected later as an invalid URL
	}
	named := *e
	named.Field = field
	return m, &named
}
