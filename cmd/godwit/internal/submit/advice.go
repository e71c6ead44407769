package submit

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// explain annotates the error of a failed or refused transfer with the affected URL or path, and
// with specific advice. Errors that the command itself created are returned unchanged.
func (r *Runner) explain(t *pb.Transfer, err error) error {
	refusal, ok := errors.AsType[*client.Error](err)
	if !ok || cli.StoppedWaiting(err) || errors.As(err, new(*cli.Error)) {
		return err
	}
	named := *refusal
	named.Message = withSubject(subjectOf(t, cli.Describe(err)), refusal.Message)
	err = &named
	if advice := r.adviceFor(t, refusal); advice != "" {
		err = cli.WithAdvice(err, advice)
	}
	if progress.CodeMisleads(t) {
		err = cli.WithoutCode(err)
	}
	return err
}

// subjectOf returns the source or the destination of a transfer, whichever an error concerns, or ""
// if the error concerns neither or may concern both.
func subjectOf(t *pb.Transfer, e *pb.Error) string {
	source := shownSource(t)
	destination := shownPlace(t.GetDestination())
	area, _, _ := strings.Cut(e.GetCode(), ".")
	upload := t.GetDirection() == pb.Transfer_UPLOAD
	switch {
	case strings.Contains(e.GetField(), "destination"), area == "dest", area == "upload":
		return destination
	case strings.Contains(e.GetField(), "source"), area == "source", area == "size", errcode.IsAboutSource(e.GetMessage()):
		return source
	case area == "store" && beginsWithObject(e.GetMessage(), destination):
		return destination
	case t.GetStatus() != pb.Transfer_FAILED, slices.Contains([]string{"store", "path", "internal"}, area):
		return "" // errors of stores name their path
	case upload && area != "checksum":
		return destination
	case len(t.GetMirrors()) > 0:
		return ""
	}
	return source
}

// shownSource is [shownPlace] for the source of a transfer. The user has never seen the name of a spooled file.
func shownSource(t *pb.Transfer) string {
	if t.GetUpload().GetSpooled() {
		return "standard input"
	}
	return shownPlace(t.GetSource())
}

// shownPlace returns a URL without its secrets, and a local file as a path.
func shownPlace(e *pb.Endpoint) string {
	if e.GetUrl() == "" {
		return ""
	}
	return cli.ShownPlace(place.ShownLocation(e.GetUrl()))
}

// withSubject puts a URL or path before a message that does not contain it yet.
func withSubject(subject, message string) string {
	if strings.Contains(message, subject) {
		return message
	}
	if beginsWithObject(message, subject) {
		return place.SchemeOf(subject).Prefix() + message
	}
	return subject + ": " + message
}

// beginsWithObject reports whether a message begins with the URL of an object, but without its scheme.
func beginsWithObject(message, url string) bool {
	p := place.Of(url)
	return p.Scheme().HasBuckets() && strings.HasPrefix(message, p.Name()+":")
}

// vanishedAdvice is for a transfer or a sync that has disappeared while a command waited for it.
const vanishedAdvice = "It was deleted, or a failover or restore of the state store has undone its creation. Create it again."

// adviceFor returns what to do about the error of a transfer, or "" if the advice of its code fits.
func (r *Runner) adviceFor(t *pb.Transfer, e *client.Error) string {
	login := r.loginFlags(flagPrefix(t, e.Message))
	refused := errcode.Code(e.Code) == errcode.Login || t.GetError().GetWebErrorStatus() == "UNAUTHORIZED"
	switch code := errcode.Code(e.Code); {
	case code == errcode.MaybeDuplicate && outgoing.Protocol(t.GetUpload().GetChosenProtocol()).WritesFiles():
		return "Ask the receiver what has arrived. To send the file again: " + r.retryCommand(t.GetId()) + "."
	case code == errcode.MaybeDuplicate:
		return "Check on the server whether the upload arrived. If it did not: " + r.retryCommand(t.GetId()) + "."
	case code == errcode.NotFound && t.GetStatus() != pb.Transfer_STATUS_UNSPECIFIED:
		return vanishedAdvice
	case hasOwnAdvice(e.Reason, e.Message, t.GetSource().GetUrl(), t.GetDestination().GetUrl()):
		return ""
	case refused && len(login) > 0:
		return "The server has refused the login: check the value of " + strings.Join(login, " and ") + "."
	case refused && remoteOf(t, e.Message) != "": // the login of a remote takes precedence over --user
		return "The remote needs a valid login: " + r.App.CommandLine("remote", "set", remoteOf(t, e.Message), "--secret-file", "FILE") + "."
	case code == errcode.Login && flagPrefix(t, e.Message) != "--":
		return fmt.Sprintf("Check the credentials: pass %suser USER:PASSWORD, or for SFTP a private key with %[1]skey.", flagPrefix(t, e.Message))
	case code == errcode.DestExists:
		return r.adviceForExisting(t)
	case t.GetError().GetWebErrorStatus() == "NOT_FOUND" && r.typedRange(t) != nil:
		found := r.typedRange(t)
		return fmt.Sprintf("godwit does not expand ranges such as %s, but the shell does: write {%s..%s} outside the quotes.", found[0], found[1], found[2])
	case code == errcode.Status && !progress.CodeMisleads(t):
		return adviceForStatus(t)
	case code == errcode.StatusRetry && isWithinFileServer(t):
		return "A copy within one server needs two connections. If the server allows only one, copy through a local folder; otherwise retry later."
	case code.Retryable() && hasRetried(t):
		return fmt.Sprintf("Gave up after %d attempts since the transfer was created. %s", t.GetAttempts(), code.AdviceFor(e.Message))
	}
	return ""
}

// curlRange matches a range in curl's notation, and its two ends.
var curlRange = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\[(\d+|[a-zA-Z])-(\d+|[a-zA-Z])\]`) })

// typedRange returns the match of [curlRange] in the URL of a download from a web server, or nil. With --globoff
// the user has said that brackets are part of the name.
func (r *Runner) typedRange(t *pb.Transfer) []string {
	url := t.GetSource().GetUrl()
	if t.GetDirection() == pb.Transfer_UPLOAD || !place.SchemeOf(url).TakesHTTPOptions() || r.App.Given("globoff") {
		return nil
	}
	return curlRange().FindStringSubmatch(place.DecodeEscapes(url))
}

// hasRetried reports whether a transfer may retry and has had several attempts. Those of earlier commands count too.
func hasRetried(t *pb.Transfer) bool {
	mayRetry := t != nil && (t.Retries == nil || t.GetRetries() > 0)
	return mayRetry && t.GetAttempts() > 1
}

// isWithinFileServer reports whether both ends of a transfer are on one FTP or SFTP server.
func isWithinFileServer(t *pb.Transfer) bool {
	from := place.Of(t.GetSource().GetUrl())
	to := place.Of(t.GetDestination().GetUrl())
	return from.Scheme().HasHost() && !from.Scheme().OverHTTP() && from.Host() == to.Host()
}

// loginFlags returns the flags for a login that begin with prefix and were given.
func (r *Runner) loginFlags(prefix string) (given []string) {
	for _, flag := range []string{prefix + "user", prefix + "key"} {
		if r.App.Given(strings.TrimPrefix(flag, "--")) {
			given = append(given, flag)
		}
	}
	return given
}

// adviceForExisting returns what to do about a destination that exists, or "".
func (r *Runner) adviceForExisting(t *pb.Transfer) string {
	if !r.App.Offers("if-exists") {
		return ""
	}
	advice := fmt.Sprintf("To keep it, pass --if-exists skip. To replace it with %s, pass --if-exists overwrite",
		cmp.Or(shownSource(t), "the upload"))
	stored := func(e *pb.Endpoint) bool { return e.GetRemote() != "" || place.SchemeOf(e.GetUrl()).HasBuckets() }
	switch {
	case r.App.Command != nil && r.App.Command.Name() == "get" && stored(t.GetSource()) && stored(t.GetDestination()):
		return "The last argument is the destination. To download both files, add a folder after it, such as ./\n  " + advice + "."
	case t.GetDirection() != pb.Transfer_UPLOAD && r.App.Offers("if-newer"):
		return advice + ", or --if-newer to do so only if the source has changed."
	}
	return advice + "."
}

// flagPrefix returns how the flags begin for the server that an error message concerns.
func flagPrefix(t *pb.Transfer, message string) string {
	switch {
	case !place.SchemeOf(t.GetSource().GetUrl()).HasHost(), !place.SchemeOf(t.GetDestination().GetUrl()).HasHost():
		return "--"
	case errcode.IsAboutSource(message):
		return "--source-"
	}
	return "--dest-"
}

// remoteOf returns the remote of the server that an error message concerns, or "".
func remoteOf(t *pb.Transfer, message string) string {
	if t.GetDirection() == pb.Transfer_DOWNLOAD || errcode.IsAboutSource(message) {
		return t.GetSource().GetRemote()
	}
	return t.GetDestination().GetRemote()
}

// adviceForStatus returns what to do about the HTTP status with which a transfer has failed, or "".
func adviceForStatus(t *pb.Transfer) string {
	status := t.GetError().GetWebErrorStatus()
	sends := place.SchemeOf(t.GetDestination().GetUrl()).TakesHTTPOptions() && !errcode.IsAboutSource(t.GetError().GetMessage())
	switch {
	case status == "UNAUTHORIZED":
		return fmt.Sprintf("The server requires a valid login: pass %suser USER:PASSWORD, or a token with %[1]sheader.", flagPrefix(t, t.GetError().GetMessage()))
	case status == "FORBIDDEN":
		return "Check that the login has permission, and that a signed URL or the cookies have not expired. " +
			"Quote a signed URL, because a shell may change it at & or %."
	case sends && (status == "METHOD_NOT_ALLOWED" || status == "NOT_IMPLEMENTED"):
		return "The server does not accept " + t.GetMethod() + " at this URL: check the URL, or choose another --method or --protocol."
	case sends && (status == "NOT_FOUND" || status == "CONFLICT"):
		return "If the folder does not exist on the server, create it first; a webdav:// or webdavs:// URL does that automatically."
	case status == "NOT_FOUND" && strings.ContainsAny(place.FileName(t.GetSource().GetUrl()), ",;"):
		return "Check the URL. A comma or semicolon separates the columns of a list only below a first line such as url,name."
	case status == "NOT_FOUND" || status == "GONE":
		return "Check the URL."
	}
	return ""
}

// startsOver reports whether an interrupted transfer is known to begin again with its first byte.
func startsOver(t *pb.Transfer) bool {
	if protocol := outgoing.Protocol(t.GetUpload().GetChosenProtocol()); protocol != "" {
		return !protocol.Resumes()
	}
	return t.GetResponse().GetStatusCode() == http.StatusOK && !t.GetResponse().GetResumable()
}

// interruptsUnrepeatable reports whether an interruption now would cut off a request that is not
// safe to repeat.
func interruptsUnrepeatable(t *pb.Transfer) bool {
	u := t.GetUpload()
	once := u.GetChosenProtocol() == string(outgoing.ProtocolPut) || u.GetChosenProtocol() == string(outgoing.ProtocolPost)
	idempotent := t.GetMethod() == http.MethodPut || t.GetMethod() == http.MethodDelete
	return t.GetStatus() == pb.Transfer_RUNNING && once && !idempotent && u.GetIdempotencyKey() == "" && !u.GetRepeatUnsafe()
}

// retryCommand returns the command with which the user can repeat a request that godwit does not
// retry automatically. Without a server, a retried transfer would stop as soon as the retry command
// exits, so the transfer must be removed and created again instead.
func (r *Runner) retryCommand(id string) string {
	if len(r.Target.Servers) > 0 {
		return cli.QuoteAll(r.command("retry", id))
	}
	return cli.QuoteAll(r.command("rm", id)) + ", then run this command again"
}
