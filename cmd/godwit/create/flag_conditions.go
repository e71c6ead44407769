package create

import (
	"slices"

	"github.com/spf13/pflag"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/login"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// use is a transfer together with the command that creates it. The conditions of flags are checked
// against a use.
type use struct {
	*pb.Transfer
	flags *pflag.FlagSet
	// server reports that the command has --server. stdout reports that the content goes to
	// standard output.
	server, stdout bool
	// absolute reports that the destination does not depend on --directory-prefix.
	absolute bool
	// named reports that the user has given the file name.
	named bool
}

// condition is a requirement that must be met for a flag to have an effect.
type condition struct {
	holds func(use) bool
	// otherwise completes the sentence "--flag has no effect".
	otherwise string
	// essential means that a check or a protection is lost if the flag has no effect, so the
	// command is refused.
	essential bool
}

// flagScopes lists the conditions of every flag of get and put, and therefore of cp. A flag without
// conditions either always has an effect, or is rejected elsewhere (by the command or by
// request.Normalize) when it would have none.
var flagScopes = map[string][]condition{
	// The destination.
	"out":              nil,
	"directory-prefix": {notStdout, {func(u use) bool { return !u.absolute }, "on destinations with a folder of their own", false}},
	"if-exists":        {notStdout, {use.canFailIfExists, "on an HTTP server, which decides itself whether it replaces a file", true}},
	"if-newer":         {notStdout},
	"continue":         {notStdout, withoutServer, toFile, without("id"), without("continue-from"), without("method"), without("body"), notSkipping},
	"continue-from":    nil,
	"s3-header":        nil,
	"inplace":          nil,

	"content-disposition": {overHTTP, {func(u use) bool { return !u.named }, "on a destination that has a file name", false}},

	// Lists and checksums.
	"input-file":    nil,
	"recursive":     nil,
	"base":          {with("input-file")},
	"checksum":      {notEmpty("checksum"), waitsToVerify},
	"checksum-file": {notEmpty("checksum-file"), waitsToVerify},
	"digest":        {notStdout},

	// The connection.
	"proxy":              {notInStore},
	"no-proxy":           {notInStore},
	"proxy-insecure":     {notInStore},
	"first-byte-timeout": {notInStore},
	"cacert":             {mayUseTLS},
	"cert":               {{func(u use) bool { return mayUseTLS.holds(u) || u.hasSSHCertificate() }, mayUseTLS.otherwise, false}},
	"insecure-tls":       {mayUseTLS},
	"key":                {notInStore},
	"host-key": {
		{func(u use) bool { return u.uses(overSSH) || !u.uses(unverified) }, "on ftp:// and http:// URLs, whose servers are not verified", true},
		withSSH,
	},
	"ssh-config": {withSSH}, "ssh-option": {withSSH}, "pass": {withSSH}, "pass-file": {withSSH},
	"load-cookies": {overHTTP},
	"save-cookies": {overHTTP},
	"user":         {notInStore},

	// S3 without a remote.
	"source-endpoint-url": {fromS3}, "source-profile": {fromS3}, "no-sign-request": {withS3}, "request-payer": {withS3},

	// The request.
	"method": nil, "header": nil, "body": nil, "mirror": nil, "retries": nil, "limit-rate": nil, "total-rate": nil,
	"recoverable":          {overHTTP},
	"resolver":             {with("recoverable"), overHTTP},
	"attention-ttl":        {with("recoverable"), overHTTP},
	"resolver-secret-file": nil,

	// Uploads.
	"form": nil, "form-related": nil, "protocol": nil, "presigned": nil, "idempotency-key": nil, "repeat-unsafe": nil, "allow-upload-host": nil,
	"digest-headers": {{use.mayAnnounce, "with the protocols gcs, content-range and s3-presigned, so the server would check nothing", true}},
	"expect":         {{use.mayAnnounce, "with the protocols gcs, content-range and s3-presigned", false}},
	"part-size":      {{use.mayHaveParts, "on an upload in one request or to a file server", false}},

	// Scheduling.
	"id": nil, "priority": nil, "cost-policy": nil, "start-at": nil, "not-before": nil,
	"label": nil, "notify": nil, "detach": nil, "timeout": nil,
	"no-start": {{notStdout.holds, "with standard output as the destination, which starts the download", true}},

	// The command.
	"location": nil, "fail": nil, "silent": nil, "show-error": nil,
	"server": nil, "quiet": nil, "no-progress": nil,
	"output":         {notStdout},
	"data-dir":       {withoutServer},
	"log-level":      {withoutServer},
	"api-token-file": {withServer},
	"namespace":      {withServer},
	"tls-key":        {withServer},
	"tls-cert":       nil, // networkFlags.load warns, and names --cert
	"tls-ca":         {{func(u use) bool { return u.server || !u.flags.Changed("cacert") }, "with --cacert and without --server", false}},
}

var (
	notStdout     = condition{holds: func(u use) bool { return !u.stdout }, otherwise: "with standard output as the destination"}
	withServer    = condition{holds: func(u use) bool { return u.server }, otherwise: "without --server"}
	withoutServer = condition{holds: func(u use) bool { return !u.server }, otherwise: "with --server"}
	toFile        = condition{holds: func(u use) bool { return !place.SchemeOf(u.GetDestination().GetUrl()).HasBuckets() }, otherwise: "on a destination in S3"}
	notSkipping   = condition{holds: func(u use) bool { return u.GetIfExists() != pb.ExistsPolicy_SKIP }, otherwise: "with --if-exists skip"}
	overHTTP      = condition{holds: func(u use) bool { return u.uses(place.Scheme.OverHTTP) }, otherwise: "without an http:// or https:// URL"}
	withSSH       = condition{holds: func(u use) bool { return u.uses(overSSH) }, otherwise: "without an sftp:// URL"}
	notInStore    = condition{holds: func(u use) bool { return u.uses(place.Scheme.HasHost) }, otherwise: "on s3:// and file:// URLs; S3 is reached with the AWS settings"}
	// An http:// URL may redirect to https, and a proxy may speak TLS.
	mayUseTLS = condition{
		holds: func(u use) bool {
			return u.uses(func(s place.Scheme) bool {
				return s.OverHTTP() || s.TLS || s.HasHost() && place.SchemeOf(u.GetNetwork().GetProxy()).TLS
			})
		},
		otherwise: "on ftp://, sftp://, s3:// and file:// URLs; FTP with TLS is ftps://, and S3 is reached with the AWS settings",
	}
	// This condition is essential: if the flag were ignored, the user would read from or write to
	// the wrong server.
	fromS3 = condition{
		func(u use) bool {
			return address.TakesFlags(u.GetSource()) || slices.ContainsFunc([]string{"input-file", "checksum-file"}, u.namesObject)
		},
		"without an s3:// source; a remote has its own settings", true,
	}
	withS3 = condition{
		holds:     func(u use) bool { return fromS3.holds(u) || address.TakesFlags(u.GetDestination()) },
		otherwise: "without an s3:// URL; a remote has its own settings",
	}
	// A file that --if-exists skip keeps is verified by the command, not by the node, so the
	// command must wait.
	waitsToVerify = condition{
		holds: func(u use) bool {
			return u.uploads() || notSkipping.holds(u) || !u.isOn("detach") && !u.isOn("no-start")
		},
		otherwise: "on a file that --if-exists skip keeps while the command does not wait",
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
	return condition{func(u use) bool { return u.flags.Lookup(flag).Value.String() != "" }, "with an empty value, so nothing would be checked", true}
}

func overSSH(s place.Scheme) bool { return s.SSH }

// unverified reports whether neither a certificate nor a host key identifies the server.
func unverified(s place.Scheme) bool { return s.HasHost() && !s.TLS && !s.SSH }

func (u use) hasSSHCertificate() bool {
	return u.uses(overSSH) && login.IsSSHCertificate(u.flags.Lookup("cert").Value.String())
}

func (u use) isOn(flag string) bool { return u.flags.Lookup(flag).Value.String() == "true" }

// namesObject reports whether the value of a flag is an s3:// URL.
func (u use) namesObject(flag string) bool {
	f := u.flags.Lookup(flag)
	return f != nil && place.SchemeOf(f.Value.String()).HasBuckets()
}

func (u use) uploads() bool { return u.GetDirection() == pb.Transfer_UPLOAD }

// uses reports whether has is true for the scheme of any of the transfer's URLs that may name a
// server.
func (u use) uses(has func(place.Scheme) bool) bool {
	matches := place.Where(has)
	if u.uploads() {
		return u.sendsTo(has) || place.SchemeOf(u.GetSource().GetUrl()).HasHost() && matches(u.GetSource().GetUrl())
	}
	return matches(u.GetSource().GetUrl()) || slices.ContainsFunc(u.GetMirrors(), func(m *pb.Endpoint) bool { return matches(m.GetUrl()) })
}

// sendsTo reports whether the transfer is an upload and has is true for the scheme of its
// destination.
func (u use) sendsTo(has func(place.Scheme) bool) bool {
	return u.uploads() && has(place.SchemeOf(u.GetDestination().GetUrl()))
}

// canFailIfExists reports false only for an HTTP upload with the if-exists policy FAIL. The command
// must catch this case, because a node cannot distinguish FAIL from the default. Nodes reject the
// other policies themselves.
func (u use) canFailIfExists() bool {
	return !u.sendsTo(place.Scheme.TakesHTTPOptions) || u.GetIfExists() != pb.ExistsPolicy_FAIL
}

// mayAnnounce reports whether the protocol of an upload can have headers that announce its content.
func (u use) mayAnnounce() bool {
	return !slices.Contains([]outgoing.Protocol{outgoing.ProtocolGCS, outgoing.ProtocolRange, outgoing.ProtocolS3}, outgoing.Protocol(u.GetUpload().GetProtocol()))
}

func (u use) mayHaveParts() bool {
	protocol := outgoing.Protocol(u.GetUpload().GetProtocol())
	whole := protocol == outgoing.ProtocolPut || protocol == outgoing.ProtocolPost || u.GetUpload().GetForm() != nil
	return !whole && !u.sendsTo(place.Scheme.ServesFiles)
}

// checkScopes warns about each flag that has no effect on any transfer of a command. If the flag's
// effect is essential, it returns an error instead. Values from environment variables cause
// neither, because a variable is a default for many commands.
func checkScopes(j *submit.Job, flags *pflag.FlagSet, all []use) error {
	return checkScopesOf(j, flags, all, func(flag string) []condition { return flagScopes[flag] })
}

// checkScopesOf is like checkScopes, but calls scopes to get the conditions of each flag.
func checkScopesOf(j *submit.Job, flags *pflag.FlagSet, all []use, scopes func(flag string) []condition) (err error) {
	for i := range all {
		all[i].flags, all[i].server = flags, len(j.Target.Servers) > 0
	}
	flags.Visit(func(f *pflag.Flag) {
		if err != nil || len(all) == 0 || f.Value.Type() == "bool" && f.Value.String() == "false" {
			return
		}
		for _, c := range scopes(f.Name) {
			if slices.ContainsFunc(all, c.holds) {
				continue
			}
			if c.essential {
				err = cli.Usagef("--%s has no effect %s", f.Name, c.otherwise)
			} else if !j.Quiet.Quiet {
				j.App.Warn("--" + f.Name + " has no effect " + c.otherwise)
			}
			return
		}
	})
	return err
}

// checkScopes checks the flags against the resulting uploads.
func (p *putCommand) checkScopes(all []*pb.Transfer) error {
	uses := make([]use, len(all))
	for i, t := range all {
		uses[i].Transfer = t
	}
	return checkScopes(&p.Job, p.spec.set, uses)
}

// checkScopes checks the flags against the resulting downloads.
func (g *getCommand) checkScopes(all []*downloadRequest) error {
	uses := make([]use, len(all))
	for i, o := range all {
		uses[i] = use{Transfer: o.transfer, stdout: g.out == "-", absolute: o.absolute, named: o.named}
	}
	return checkScopes(&g.Job, g.spec.set, uses)
}
