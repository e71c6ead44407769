package submit

import (
	"errors"
	"slices"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Repair is a suggested fix for a failed transfer or sync. The zero value means that no fix is known.
type Repair struct {
	// Hint describes the problem.
	Hint string
	// Step is the subcommand that applies the fix. If it is nil, Hint explains what to do.
	Step []string
}

const (
	needsLogin = "valid credentials are required"
	needsCA    = "for a private CA, run the original command with --cacert FILE"
)

// hasOwnAdvice reports whether an error message already includes a hint. A second hint could be misleading, since the error may be
// about a redirect target or jump host.
func hasOwnAdvice(reason, message string, urls ...string) bool {
	aboutPassword := reason == string(errcode.PasswordRefused)
	// If the password was rejected, disregard any hint in the message. That hint assumes that the password is correct,
	// so the user still needs to be told how to supply another one.
	return !aboutPassword && errcode.HasAdvice(errcode.WithoutNames(message, urls...))
}

// RepairOf returns the suggested fix for a failed transfer.
func RepairOf(t *pb.Transfer) Repair {
	e := t.GetError()
	if sourceWasModified(t) {
		return Repair{Hint: "to upload the new version, run the original command again"}
	}
	if e.GetCode() == string(errcode.Timeout) && t.GetMaxTime() != nil && errcode.HasAdvice(e.GetMessage()) {
		return Repair{Hint: "the time limit is saved with the transfer"}
	}
	upload := t.GetDirection() == pb.Transfer_UPLOAD
	end := t.GetSource()
	if upload && !errcode.IsAboutSource(e.GetMessage()) {
		end = t.GetDestination()
	}
	set := []string{"transfer", "set", t.GetId()}
	switch repair := repairAt(end, e); {
	case repair.Hint != needsLogin, repair.Step != nil:
		return repair
	case upload && end == t.GetSource(): // transfer set can only change an upload's destination
		return Repair{Hint: "run the original command with valid source credentials or a new URL"}
	case end.GetQueryHidden():
		return Repair{"the URL may have expired; if credentials or a token are required instead, set --user or -H", append(set, "--url", "NEW_URL")}
	}
	return Repair{loginHint(end), append(set, "--user", "USER:PASSWORD")}
}

// sourceWasModified reports whether an upload failed because its local source file changed.
func sourceWasModified(t *pb.Transfer) bool {
	local := place.SchemeOf(t.GetSource().GetUrl()).IsLocal()
	return local && t.GetDirection() == pb.Transfer_UPLOAD && t.GetError().GetCode() == string(errcode.SourceChanged)
}

// RepairOfSync returns the suggested fix for a failed sync.
func RepairOfSync(m *pb.Sync) Repair {
	servers := serversOf(m)
	e := m.GetError()
	if e == nil && m.GetAttention().GetCode() == string(errcode.TLSVerify) { // the error field is unset while the run is retrying
		e = m.GetAttention()
	}
	if len(servers) == 0 {
		return Repair{}
	}
	set := []string{"sync", "set", m.GetName()}
	repair := repairAt(servers[0], e)
	switch {
	case len(servers) == 2:
		return repairBetween(servers[0], servers[1], e, set)
	case repair.Hint == needsCA:
		repair.Hint += " (for 'sync create', also add --replace)"
	case repair.Hint == needsLogin && repair.Step == nil:
		return Repair{loginHint(servers[0]), append(set, "--user", "USER:PASSWORD")}
	}
	return repair
}

// ExplainListing adds a hint to a listing error if the remote's credentials were rejected.
func ExplainListing(a *cli.App, at *pb.Endpoint, err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	return repairOfRemoteLogin(a, at, &pb.Error{Code: e.Code, Reason: &e.Reason, Message: e.Message, WebErrorStatus: e.WebErrorStatus}).Explain(a, err)
}

// repairOfRemoteLogin suggests updating a remote whose stored credentials were rejected, since --user does not apply to remotes.
func repairOfRemoteLogin(a *cli.App, end *pb.Endpoint, e *pb.Error) Repair {
	repair := repairAt(end, e)
	if repair.Hint != needsLogin || end.GetRemote() == "" {
		return Repair{}
	}
	if a.Given("user") || a.Given("key") {
		return Repair{}
	}
	return repair
}

// serversOf returns the sync's endpoints that are on network servers.
func serversOf(m *pb.Sync) []*pb.Endpoint {
	ends := []*pb.Endpoint{m.GetTemplate().GetSource(), m.GetTemplate().GetDestination()}
	return slices.DeleteFunc(ends, func(end *pb.Endpoint) bool { return !place.SchemeOf(end.GetUrl()).HasHost() })
}

// repairBetween suggests a fix for a sync between two servers when it is unknown which of them denied access.
func repairBetween(from, to *pb.Endpoint, e *pb.Error, set []string) Repair {
	const hint = "the source or destination requires valid credentials"
	switch {
	case repairAt(from, e).Hint != needsLogin && repairAt(to, e).Hint != needsLogin:
		return Repair{}
	case from.GetRemote() != "" || to.GetRemote() != "":
		return Repair{Hint: hint + "; use 'remote set' for a remote, otherwise 'sync set'"}
	}
	return Repair{hint + "; set only the ones that were rejected", append(set, "--source-user", "USER:PASSWORD", "--dest-user", "USER:PASSWORD")}
}

// loginHint returns the hint to show with a suggested --user flag. HTTP servers may require a token instead.
func loginHint(end *pb.Endpoint) string {
	if place.SchemeOf(end.GetUrl()).OverHTTP() {
		return needsLogin + "; for a token, set -H instead"
	}
	return needsLogin
}

// repairAt suggests a fix for an error at the source or destination.
func repairAt(end *pb.Endpoint, e *pb.Error) Repair {
	code := errcode.Code(e.GetCode())
	scheme := place.SchemeOf(end.GetUrl())
	deniedOverHTTP := scheme.OverHTTP() && slices.Contains([]string{"UNAUTHORIZED", "FORBIDDEN"}, e.GetWebErrorStatus())
	refused := code == errcode.Login || deniedOverHTTP
	setRemote := []string{"remote", "set", end.GetRemote()}
	switch {
	case !scheme.HasHost(), hasOwnAdvice(e.GetReason(), e.GetMessage(), end.GetUrl()):
	case code == errcode.TLSVerify && end.GetRemote() != "":
		const hint = "a private CA must be configured on the remote; if the remote has a secret, add --secret-file FILE"
		return Repair{hint, append(setRemote, "--cacert", "FILE")}
	case code == errcode.TLSVerify:
		return Repair{Hint: needsCA}
	case !refused, code == errcode.Egress:
	case end.GetRemote() != "":
		return Repair{needsLogin, append(setRemote, "--secret-file", "FILE")}
	default:
		return Repair{Hint: needsLogin}
	}
	return Repair{}
}

// Explain adds the suggested fix to err. It is used by commands whose own flags cannot fix the problem.
func (r Repair) Explain(a *cli.App, err error) error {
	if r.Hint == "" || err == nil {
		return err
	}
	advice := "Before retrying, fix the cause: " + r.Hint + "."
	if r.Step != nil {
		advice += " First run: " + a.CommandLine(r.Step...)
	}
	if own, ok := errors.AsType[*cli.Error](err); ok && own.Advice != "" { // an existing hint would take precedence
		own.Advice = advice + "\n  " + own.Advice
		return err
	}
	return cli.WithAdvice(err, advice)
}
