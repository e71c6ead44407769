package api

import (
	"cmp"
	"context"
	"strings"

	"godwit/internal/caller"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/filemove"
	"godwit/syncs"
	"godwit/syncs/filetree"
	"godwit/syncs/filter"
	"godwit/transfer/errcode"
)

func (s syncService) NameSync(ctx context.Context, req *pb.NameSyncRequest) (*pb.NameSyncResponse, error) {
	if e := cmp.Or(syncs.CheckCommand(req.GetCommand()), s.resolveSync(ctx, req.GetSync())); e != nil {
		return nil, e
	}
	noSecret := func(string) string { return "" }
	spec, _, e := s.names.ToSyncSpec(req.GetSync(), s.Places(ctx), noSecret)
	if e != nil {
		return nil, e
	}
	spec.Name = caller.Qualify(ctx, spec.Name)
	name, err := s.Syncs.Name(ctx, &spec, req.GetCommand())
	return &pb.NameSyncResponse{Name: name}, err
}

func (s *service) CompareNames(ctx context.Context, req *pb.CompareNamesRequest) (*pb.CompareNamesResponse, error) {
	at, placeErr := s.locate(ctx, req.GetFolder(), true, "folder")
	if e := cmp.Or(placeErr, checkFileName(req.GetName(), "name"), checkFileName(req.GetOther(), "other")); e != nil {
		return nil, e
	}
	if !filter.MayFold(at.Scheme()) {
		return nil, errcode.Invalid(errcode.URLScheme, "folder.url", "folder must be local or on an SFTP, FTP or WebDAV server")
	}
	at = filetree.AsFolder(at)
	b, err := resolveAllowed(s.Places(ctx), at)
	if err != nil {
		return nil, err
	}
	same, err := filemove.SameName(ctx, filemove.File{Backend: b, At: at}, req.GetName(), req.GetOther())
	return &pb.CompareNamesResponse{Same: same}, err
}

func checkFileName(name, field string) *errcode.Error {
	if name == "" || strings.ContainsAny(name, "/\x00") {
		return errcode.Invalid(errcode.PathInvalid, field, "name must not be empty or contain a slash or NUL byte")
	}
	return nil
}
