package submit

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Repair is what must change in existing work, because a plain retry would fail again. Its zero value
// means that no change is known.
type Repair struct {
	// Hint says what the work lacks.
	Hint string
	// Step is the subcommand that makes the change. Without one, Hint says what to do.
	Step []string
}

const (
	needsLogin = "it needs a valid login"
	needsCA    = "for a private CA, repeat its command with --cacert FILE"
)

// wantsPassword matches the error of an SSH login whose password was wrong or missing. It is for errors without a reason,
// such as those of servers of 0.8.0.
var wantsPassword = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`; it has refused [^;]*the password|no password (and no key to try|was given)$`)
})

// hasOwnAdvice reports whether the advice in an error message must stand alone. It may concern another login, as after a
// redirect or at a jump host. The advice after a refused password is only for the case that the password was right.
// The message may name the given URLs.
func hasOwnAdvice(reason, message string, urls ...string) bool {
	aboutPassword := reason == string(errcode.PasswordRefused)
	if reason == "" {
		aboutPassword = wantsPassword().MatchString(message) && !strings.Contains(message, "jump host ")
	}
	return !aboutPassword && errcode.HasAdvice(errcode.WithoutNames(message, urls...))
}

// RepairOf returns the repair of a transfer.
func RepairOf(t *pb.Transfer) Repair {
	e := t.GetError()
	if sendsOldVersion(t) {
		return Repair{Hint: "to send the new version, repeat its command"}
	}
	if e.GetCode() == string(errcode.Timeout) && t.GetMaxTime() != nil && errcode.HasAdvice(e.GetMessage()) {
		return Repair{Hint: "the limit is stored with the transfer"}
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
	case upload && end == t.GetSource(): // transfer set changes only the destination of an upload
		return Repair{Hint: "the source needs a valid login or a fresh link, so repeat its command with one"}
	case end.GetQueryHidden():
		return Repair{"its link may have expired; if it needs a login or a token instead, set --user or -H", append(set, "--url", "NEW_URL")}
	}
	return Repair{loginHint(end), append(set, "--user", "USER:PASSWORD")}
}

// sendsOldVersion reports whether an upload is bound to a version of its local source that is gone.
func sendsOldVersion(t *pb.Transfer) bool {
	local := place.SchemeOf(t.GetSource().GetUrl()).IsLocal()
	return local && t.GetDirection() == pb.Transfer_UPLOAD && t.GetError().GetCode() == string(errcode.SourceChanged)
}

// RepairOfSync returns the repair of a sync.
func RepairOfSync(m *pb.Sync) Repair {
	servers := serversOf(m)
	e := m.GetError()
	if e == nil && m.GetAttention().GetCode() == string(errcode.TLSVerify) { // a run that waits has no error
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
		repair.Hint += ", and a 'sync create' also with --replace"
	case repair.Hint == needsLogin && repair.Step == nil:
		return Repair{loginHint(servers[0]), append(set, "--user", "USER:PASSWORD")}
	}
	return repair
}

// ExplainListing adds advice to the error of a listing if the login of a remote was refused.
func ExplainListing(a *cli.App, at *pb.Endpoint, err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	return repairOfRemoteLogin(a, at, &pb.Error{Code: e.Code, Reason: &e.Reason, Message: e.Message, WebErrorStatus: e.WebErrorStatus}).Explain(a, err)
}

// repairOfRemoteLogin returns a repair only if the login of a remote was refused, and the command has none of its own.
// The usual advice names --user, which has no effect on a remote that has a login.
func repairOfRemoteLogin(a *cli.App, end *pb.Endpoint, e *pb.Error) Repair {
	repair := repairAt(end, e)
	if repair.Hint != needsLogin || end.GetRemote() == "" || a.Given("user") || a.Given("key") {
		return Repair{}
	}
	return repair
}

// serversOf returns the ends of a sync that are on servers.
func serversOf(m *pb.Sync) []*pb.Endpoint {
	ends := []*pb.Endpoint{m.GetTemplate().GetSource(), m.GetTemplate().GetDestination()}
	return slices.DeleteFunc(ends, func(end *pb.Endpoint) bool { return !place.SchemeOf(end.GetUrl()).HasHost() })
}

// repairBetween returns the repair of a sync between two servers, whose error does not tell which one has refused.
func repairBetween(from, to *pb.Endpoint, e *pb.Error, set []string) Repair {
	const hint = "one of its two servers needs a valid login"
	switch {
	case repairAt(from, e).Hint != needsLogin && repairAt(to, e).Hint != needsLogin:
		return Repair{}
	case from.GetRemote() != "" || to.GetRemote() != "":
		return Repair{Hint: hint + "; use 'remote set' for a remote, or else 'sync set'"}
	}
	return Repair{hint + "; set only that one", append(set, "--source-user", "USER:PASSWORD", "--dest-user", "USER:PASSWORD")}
}

// loginHint is the hint beside a step with --user. A web server may want a token instead.
func loginHint(end *pb.Endpoint) string {
	if place.SchemeOf(end.GetUrl()).OverHTTP() {
		return needsLogin + "; for a token, set -H instead"
	}
	return needsLogin
}

// repairAt returns the repair after an error of one end, with a step only if that end is a remote.
func repairAt(end *pb.Endpoint, e *pb.Error) Repair {
	code := errcode.Code(e.GetCode())
	scheme := place.SchemeOf(end.GetUrl())
	refused := code == errcode.Login || (scheme.OverHTTP() && slices.Contains([]string{"UNAUTHORIZED", "FORBIDDEN"}, e.GetWebErrorStatus()))
	setRemote := []string{"remote", "set", end.GetRemote()}
	switch {
	case !scheme.HasHost(), hasOwnAdvice(e.GetReason(), e.GetMessage(), end.GetUrl()):
	case code == errcode.TLSVerify && end.GetRemote() != "":
		const hint = "a private CA must be given to its remote; if that has a secret, add --secret-file FILE"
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

// Explain adds the repair to the error of a command that has no flags for it.
func (r Repair) Explain(a *cli.App, err error) error {
	if r.Hint == "" || err == nil {
		return err
	}
	advice := "A retry alone does not help: " + r.Hint + "."
	if r.Step != nil {
		advice += " First run: " + a.CommandLine(r.Step...)
	}
	if own, ok := errors.AsType[*cli.Error](err); ok && own.Advice != "" { // it would hide any other advice
		own.Advice = advice + "\n  " + own.Advice
		return err
	}
	return cli.WithAdvice(err, advice)
}
