package submit

import (
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Repair is what must change in existing work, because a server would refuse a plain retry again. Its zero value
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

// RepairOf returns the repair of a transfer.
func RepairOf(t *pb.Transfer) Repair {
	e := t.GetError()
	end := t.GetSource()
	if t.GetDirection() == pb.Transfer_UPLOAD {
		if errcode.IsAboutSource(e.GetMessage()) { // transfer set changes only the destination of an upload
			return Repair{}
		}
		end = t.GetDestination()
	}
	setURL := []string{"transfer", "set", t.GetId(), "--url"}
	switch repair := repairAt(end, e); {
	case repair.Hint != needsLogin, repair.Step != nil:
		return repair
	case end.GetQueryHidden():
		return Repair{"its link may have expired", append(setURL, "NEW_URL")}
	}
	return Repair{needsLogin, append(setURL, strings.Replace(end.GetUrl(), "://", "://USER:PASSWORD@", 1))}
}

// RepairOfSync returns the repair of a sync. If both ends are servers, its error does not tell which one has refused.
func RepairOfSync(m *pb.Sync) Repair {
	servers := slices.DeleteFunc([]*pb.Endpoint{m.GetTemplate().GetSource(), m.GetTemplate().GetDestination()},
		func(end *pb.Endpoint) bool { return !place.SchemeOf(end.GetUrl()).HasHost() })
	if len(servers) != 1 {
		return Repair{}
	}
	repair := repairAt(servers[0], m.GetError())
	switch {
	case repair.Hint == needsCA:
		repair.Hint += ", and a 'sync create' also with --replace"
	case repair.Hint == needsLogin && repair.Step == nil:
		repair.Step = []string{"sync", "set", m.GetName(), "--user", "USER:PASSWORD"}
	}
	return repair
}

// repairAt returns the repair after an error of one end, with a step only if that end is a remote.
func repairAt(end *pb.Endpoint, e *pb.Error) Repair {
	code := errcode.Code(e.GetCode())
	scheme := place.SchemeOf(end.GetUrl())
	refused := code == errcode.Login || (scheme.OverHTTP() && slices.Contains([]string{"UNAUTHORIZED", "FORBIDDEN"}, e.GetWebErrorStatus()))
	setRemote := []string{"remote", "set", end.GetRemote()}
	switch {
	case !scheme.HasHost(), errcode.HasAdvice(e.GetMessage()): // it may concern another login, as after a redirect
	case code == errcode.TLSVerify && end.GetRemote() != "":
		return Repair{"a private CA must be given to its remote", append(setRemote, "--cacert", "FILE")}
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
	return cli.WithAdvice(err, advice)
}
