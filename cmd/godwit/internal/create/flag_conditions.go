package create

import (
	"slices"

	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/login"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

// use pairs a transfer with details of the command that creates it. It is the input to the conditions that decide
// whether a flag has an effect.
type use struct {
	*pb.Transfer
	flags *pflag.FlagSet
	// server reports whether --server is set. stdout reports whether the content goes to standard output.
	server, stdout bool
	// absolute reports whether the destination is unaffected by --directory-prefix.
	absolute bool
	// named reports whether the user specified the file name.
	named bool
	// folder is set if the command copies a folder, in which case Transfer is the template for the sync's transfers.
	folder bool
}

// condition is a requirement that must be met for a flag to have an effect.
type condition struct {
	holds func(use) bool
	// otherwise is the text that follows "--flag has no effect" in the message printed when the condition is not met.
	otherwise string
	// essential makes an unmet condition an error instead of a warning, because ignoring the flag would skip a check or
	// safeguard.
	essential bool
}

// essentially returns a copy of c that causes an error rather than a warning if it is not met.
func (c condition) essentially() condition {
	c.essential = true
	return c
}

// Conditions on the command.
var (
	withServer = condition{
		holds:     func(u use) bool { return u.server },
		otherwise: "without --server",
	}
	withoutServer = condition{
		holds:     func(u use) bool { return !u.server },
		otherwise: "with --server",
	}
	withList = condition{
		holds: func(u use) bool {
			return slices.ContainsFunc([]string{"include-from", "exclude-from", "files-from"}, u.flags.Changed)
		},
		otherwise: "without --include-from, --exclude-from or --files-from",
	}
	mayTrustTLSCA = condition{
		holds:     func(u use) bool { return u.server || !u.flags.Changed("cacert") },
		otherwise: "with --cacert and without --server",
	}
	waitsForResults = condition{
		holds:     func(u use) bool { return !u.isOn("detach") && !u.isOn("no-start") },
		otherwise: "unless the command waits; to get the results later, run it again without --detach and --no-start",
		essential: true,
	}
)

// Conditions on the destination.
var (
	notStdout = condition{
		holds:     func(u use) bool { return !u.stdout },
		otherwise: "when writing to standard output",
	}
	canStayUnstarted = condition{
		holds:     notStdout.holds,
		otherwise: "when writing to standard output, which starts the download immediately",
		essential: true,
	}
	belowPrefix = condition{
		holds:     func(u use) bool { return !u.absolute },
		otherwise: "when the destination already includes a folder",
	}
	unnamed = condition{
		holds:     func(u use) bool { return !u.named },
		otherwise: "when the destination includes a file name",
	}
	toFile = condition{
		holds:     func(u use) bool { return !place.SchemeOf(u.GetDestination().GetUrl()).HasBuckets() },
		otherwise: "when the destination is a bucket",
	}
	toBucket = condition{
		holds:     func(u use) bool { return !toFile.holds(u) },
		otherwise: "unless the destination is a bucket",
	}
	notSkipping = condition{
		holds:     func(u use) bool { return u.GetIfExists() != pb.ExistsPolicy_SKIP },
		otherwise: "with --if-exists skip",
	}
	// HTTP uploads do not support --if-exists. The node rejects the other policies itself, but it cannot tell "fail"
	// from the default, so that one must be rejected here.
	canFailIfExists = condition{
		holds: func(u use) bool {
			return !u.sendsTo(place.Scheme.TakesHTTPOptions) || u.GetIfExists() != pb.ExistsPolicy_FAIL
		},
		otherwise: "on HTTP uploads: the server decides whether to overwrite",
		essential: true,
	}
	canFailIfBlobExists = condition{
		holds: func(u use) bool {
			_, signed := sasurl.Parse(u.GetDestination().GetUrl())
			return !signed || canFailIfExists.holds(u)
		},
		otherwise: "on a SAS URL, which always overwrites the blob; save the URL in FILE, " +
			`run "godwit remote create azure az://CONTAINER/ --secret-file FILE", and copy to azure:PATH`,
		essential: true,
	}
)

// Conditions that depend on the upload protocol.
var (
	announces = condition{
		holds:     use.mayAnnounce,
		otherwise: "with the protocols gcs, content-range and s3-presigned",
	}
	announcesDigest = condition{
		holds:     use.mayAnnounce,
		otherwise: announces.otherwise + ": the server would not verify the upload",
		essential: true,
	}
	hasParts = condition{
		holds:     use.mayHaveParts,
		otherwise: "on single-request uploads or uploads to a file server",
	}
)

// Conditions on the servers.
var (
	overHTTP = condition{
		holds:     func(u use) bool { return u.uses(place.Scheme.OverHTTP) },
		otherwise: "without an http:// or https:// URL",
	}
	withSSH = condition{
		holds:     func(u use) bool { return u.uses(overSSH) },
		otherwise: "without an sftp:// URL",
	}
	notInStore = condition{
		holds:     func(u use) bool { return u.uses(place.Scheme.HasHost) },
		otherwise: "on local files or buckets; buckets use their account settings",
	}
	takesProxy = condition{
		holds: func(u use) bool {
			return notInStore.holds(u) || proxyReachesS3(u.server, u.GetSource(), u.GetDestination())
		},
		otherwise: "on local files, Azure, Google Cloud Storage, or remotes stored on a server",
	}
	withHost = condition{
		holds:     func(u use) bool { return u.uses(place.Scheme.OverNetwork) || toBucket.holds(u) },
		otherwise: "between local files",
	}
	waitsForServer = condition{
		holds: func(u use) bool {
			inBucket := place.Where(place.Scheme.HasBuckets)
			usesBucket := inBucket(u.GetSource().GetUrl()) || inBucket(u.GetDestination().GetUrl())
			listsBucket := u.folder && usesBucket
			return listsBucket || notInStore.holds(u)
		},
		otherwise: notInStore.otherwise,
	}
	// Header flags have no effect on a sync if neither its source nor its destination is on a server. In that case the
	// headers are left out of the request, so the node cannot reject them and the check must be done here.
	folderOnServer = condition{
		holds:     func(u use) bool { return !u.folder || notInStore.holds(u) },
		otherwise: notInStore.otherwise,
		essential: true,
	}
	verifiesServer = condition{
		holds:     func(u use) bool { return u.uses(overSSH) || !u.uses(unverified) },
		otherwise: "on ftp:// and http:// URLs, which do not use TLS",
		essential: true,
	}
	// TLS may be used even with an http:// URL, after a redirect to https or when connecting to a proxy.
	mayUseTLS = condition{
		holds: func(u use) bool {
			return u.uses(func(s place.Scheme) bool {
				return s.OverHTTP() || s.TLS || (s.HasHost() && place.SchemeOf(u.GetNetwork().GetProxy()).TLS)
			})
		},
		otherwise: "on ftp://, sftp://, local files or buckets; use ftps:// for FTP with TLS, and account settings for buckets",
	}
	takesCertificate = condition{
		holds:     func(u use) bool { return mayUseTLS.holds(u) || u.hasSSHCertificate() },
		otherwise: mayUseTLS.otherwise,
	}
	// This condition is essential because ignoring the flag would make the command read from or write to the wrong
	// server.
	fromS3 = condition{
		holds: func(u use) bool {
			return address.TakesFlags(u.GetSource()) || u.namesObject("input-file") || u.namesObject("checksum-file")
		},
		otherwise: "unless the source is a bucket URL; remotes use their own settings",
		essential: true,
	}
	withS3 = condition{
		holds:     func(u use) bool { return fromS3.holds(u) || address.TakesFlags(u.GetDestination()) },
		otherwise: "without a bucket URL; remotes use their own settings",
	}
)

func with(flag string) condition {
	return condition{holds: func(u use) bool { return u.flags.Changed(flag) }, otherwise: "without --" + flag}
}

func without(flag string) condition {
	return condition{holds: func(u use) bool { return !u.flags.Changed(flag) }, otherwise: "with --" + flag}
}

// notEmpty returns a condition that detects an empty flag value, as from an unset variable in a
// script.
func notEmpty(flag string) condition {
	return condition{
		holds:     func(u use) bool { return u.flags.Lookup(flag).Value.String() != "" },
		otherwise: "with an empty value: nothing would be verified",
		essential: true,
	}
}

func overSSH(s place.Scheme) bool { return s.SSH }

// unverified reports whether the scheme authenticates the server with neither a certificate nor a host key.
func unverified(s place.Scheme) bool { return s.HasHost() && !s.TLS && !s.SSH }

func (u use) hasSSHCertificate() bool {
	return u.uses(overSSH) && login.IsSSHCertificate(u.flags.Lookup("cert").Value.String())
}

func (u use) isOn(flag string) bool { return u.flags.Lookup(flag).Value.String() == "true" }

// namesObject reports whether a flag's value is an object store URL, such as s3://.
func (u use) namesObject(flag string) bool {
	f := u.flags.Lookup(flag)
	return f != nil && place.SchemeOf(f.Value.String()).HasBuckets()
}

func (u use) uploads() bool { return u.GetDirection() == pb.Transfer_UPLOAD }

// uses reports whether the transfer connects to a server, as its source, mirror or upload destination, with a URL
// scheme for which has returns true.
func (u use) uses(has func(place.Scheme) bool) bool {
	matches := place.Where(has)
	if u.uploads() {
		source := u.GetSource().GetUrl()
		readsFromServer := place.SchemeOf(source).HasHost() && matches(source)
		return u.sendsTo(has) || readsFromServer
	}
	return matches(u.GetSource().GetUrl()) || slices.ContainsFunc(u.GetMirrors(), func(m *pb.Endpoint) bool { return matches(m.GetUrl()) })
}

// sendsTo reports whether the transfer is an upload and has returns true for the scheme of its destination URL.
func (u use) sendsTo(has func(place.Scheme) bool) bool {
	return u.uploads() && has(place.SchemeOf(u.GetDestination().GetUrl()))
}

// mayAnnounce reports whether the upload protocol supports headers that describe the content in advance.
func (u use) mayAnnounce() bool {
	return !slices.Contains([]outgoing.Protocol{outgoing.ProtocolGCS, outgoing.ProtocolRange, outgoing.ProtocolS3}, outgoing.Protocol(u.GetUpload().GetProtocol()))
}

func (u use) mayHaveParts() bool {
	protocol := outgoing.Protocol(u.GetUpload().GetProtocol())
	whole := protocol == outgoing.ProtocolPut || protocol == outgoing.ProtocolPost || u.GetUpload().GetForm() != nil
	return !whole && !u.sendsTo(place.Scheme.ServesFiles)
}
