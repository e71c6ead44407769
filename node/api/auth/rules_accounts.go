package auth

import (
	"cmp"
	"errors"

	"godwit/internal/network"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// CheckRemote checks a normalized remote. Each use of the remote is checked again.
func (r Rules) CheckRemote(m *remote.Remote) *errcode.Error {
	root := place.End{Place: place.Of(m.Root), Account: place.Account{S3: m.S3}}
	e := r.CheckAccount(m.Account(), "")
	switch {
	case e != nil:
	case r.restricted != "" && m.Secret.AccessKeyID == "" && usesNodeIdentity(root):
		e = place.NoIdentity("secret")
	case !root.Scheme().IsStore():
		e = r.checkFar("url", m.Root)
	case !root.IsAllBuckets():
		if e = r.checkNear(place.BelowURL(m.Root, "file"), "url"); e != nil {
			e = cmp.Or(r.checkNear(m.Root, "url"), e) // report the folder instead of the sample file
		}
	}
	if e == nil {
		e = network.Check(place.Network{Authorities: m.Authorities})
	}
	if e != nil {
		e.Op = "change remote"
	}
	return e
}

// CheckAccount checks a normalized account. parent is the prefix for field names in errors.
func (r Rules) CheckAccount(a place.Account, parent string) *errcode.Error {
	switch {
	case a.S3.Profile != "" && !r.Personal:
		return place.NoProfiles(parent + "s3.profile")
	case a.S3.Endpoint == "":
		return nil
	}
	if err, refused := errors.AsType[*errcode.Error](r.Policy.CheckURL(a.S3.Endpoint)); refused {
		return &errcode.Error{
			Code:    errcode.Egress,
			Op:      "create transfer",
			Field:   parent + "s3.endpoint",
			Subject: a.S3.Endpoint,
			Err:     err,
			Message: err.Message,
		}
	}
	return nil
}

// checkAccounts checks a transfer's source and destination accounts. It rejects options that would
// send a remote's credentials anywhere but to that remote.
func (r Rules) checkAccounts(spec *request.Spec) *errcode.Error {
	if e := r.CheckAccount(spec.Source.Account, "source."); e != nil {
		return e
	}
	if e := r.CheckAccount(spec.Destination.Account, "destination."); e != nil {
		return e
	}
	o := &spec.Outgoing
	reachesOtherHosts := len(o.AllowedHosts) > 0 || o.Protocol == outgoing.ProtocolS3
	switch {
	case spec.Destination.Account.Remote != "" && reachesOtherHosts:
		return errcode.Invalid(errcode.Field, "upload", "additional hosts and presigned URLs cannot be used when uploading to a remote")
	case !r.Personal && (reroutes(&spec.Source) || reroutes(&spec.Destination)):
		return errcode.Invalid(errcode.Field, "network", "network settings of a remote cannot be overridden on a service; omit proxies, certificates and keys")
	}
	return nil
}

// reroutes reports whether an endpoint uses a named remote but overrides how the remote's server is reached or
// verified, which could expose the remote's credentials.
func reroutes(e *place.End) bool {
	return e.Account.Remote != "" && e.Network != e.Network.WithoutRouting()
}
