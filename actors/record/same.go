package record

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record/upgrade"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// SameSpec reports whether two specs describe the same request, regardless of how unset fields are
// represented. It ignores the S3 server, because the node chooses it. It ignores the start time and
// the trace, because they may differ when a command is repeated. It also ignores NoShare, which
// does not affect the result.
func SameSpec(a, b *request.Spec) bool { return Difference(a, b) == "" }

// Difference returns the name of a setting in which a repeated request a differs from the stored request b, or "" if
// they are the same according to [SameSpec].
func Difference(a, b *request.Spec) string {
	there := *b
	there.Site = a.Site
	there.SetDisks(a.Disks()) // a repeated command must not make the job forget a missing disk
	there.Start = a.Start
	there.Traceparent = a.Traceparent
	there.NoShare = a.NoShare
	there.WindowSize = a.WindowSize // depends on the free space
	there.ParentDelayed = a.ParentDelayed
	there.ParentScheduled = a.ParentScheduled
	there.ListedSize = a.ListedSize
	there.KeepOtherURL = a.KeepOtherURL
	there.ReplaceOtherURL = a.ReplaceOtherURL
	there.KeepIdentical = a.KeepIdentical
	there.RetryFor = a.RetryFor   // a command without --detach may join a background job
	there.CreatedBy = a.CreatedBy // another user may repeat the request
	there.CreatedByUser = a.CreatedByUser
	there.Previous = a.Previous // serves only to recognize a web page
	there.Listed = a.Listed     // a list may join a download from another command
	there.ListID = a.ListID
	there.ListRun = a.ListRun
	there.Recheck = a.Recheck
	there.IfNewer = a.IfNewer
	there.Updates = a.Updates
	if !usesFileServer(a) {
		// Ignore the FTP and SFTP proxies. The CLI fills them in from the environment for every transfer.
		there.Server().Network.FTPProxy = a.Server().Network.FTPProxy
		there.Server().Network.SFTPProxy = a.Server().Network.SFTPProxy
	}
	there.CredentialsHash = a.CredentialsHash
	there.TotalRateKey = a.TotalRateKey
	here := *a
	here.Outgoing, there.Outgoing = upgrade.MatchUpload(a.Outgoing, b.Outgoing)
	if a.Stream { // the node chooses the source
		there.Source.Place = a.Source.Place
		there.Outgoing.SourcePin = a.Outgoing.SourcePin
	}
	if a.BetweenServers() {
		there.Outgoing.SourcePin = a.Outgoing.SourcePin // set when the source is opened
	}
	field := cmp.Or(
		differingField(encodeSpec(nil, &here), encodeSpec(nil, &there)),
		differingField(secretOfSpec(&here), secretOfSpec(&there)),
	)
	return cmp.Or(settingNames[field], strings.TrimSuffix(strings.TrimPrefix(field, "shown_"), "_ms"))
}

// settingNames maps record field names that users would not recognize to their API names.
var settingNames = map[string]string{
	"sha256":            "checksums",
	"declared_checksum": "checksums",
	"want_sha256":       "digest",
	"size":              "expected_size",
	"rate_limit":        "limit_rate",
	"body_pin":          "body_source",
	"outgoing":          "upload",
}

// differingField returns the name of the first field that differs between two messages of the same type, or "" if there
// is none.
func differingField(a, b proto.Message) string {
	x := a.ProtoReflect()
	y := b.ProtoReflect()
	fields := x.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if x.Has(f) != y.Has(f) || !x.Get(f).Equal(y.Get(f)) {
			return string(f.Name())
		}
	}
	return ""
}

// usesFileServer reports whether a transfer uses an SFTP or FTP server.
func usesFileServer(s *request.Spec) bool {
	hasOwnProxy := func(p place.Place) bool {
		proxy := p.Scheme().Proxy
		return proxy == place.FTPProxy || proxy == place.SFTPProxy
	}
	return hasOwnProxy(s.Server().Place) || slices.ContainsFunc(s.Mirrors, hasOwnProxy)
}
