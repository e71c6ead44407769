package submit

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/internal/lazyregexp"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// explain adds the affected URL or path and a hint to the error of a failed or rejected transfer. Errors
// created by the command itself are returned unchanged.
func (r *Runner) explain(t *pb.Transfer, err error) error {
	refusal, ok := errors.AsType[*client.Error](err)
	if !ok || cli.StoppedWaiting(err) || errors.As(err, new(*cli.Error)) {
		return err
	}
	named := *refusal
	named.Message = withSubject(subjectOf(t, cli.Describe(err)), refusal.Message)
	err = &named
	advice := r.adviceFor(t, refusal)
	if t.GetStatus() == pb.Transfer_FAILED && t.GetUpload().GetSpooled() && !strings.HasSuffix(t.GetSource().GetUrl(), request.PipeSuffix) {
		advice = cmp.Or(advice, errcode.Code(refusal.Code).AdviceFor(refusal.Message))
		advice = strings.TrimSpace(advice + "\n  The input is kept in the data folder. To delete it: " + r.command("rm", t.GetId()))
	}
	if advice != "" {
		err = cli.WithAdvice(err, advice)
	}
	if progress.CodeMisleads(t) {
		err = cli.WithoutCode(err)
	}
	return err
}

// subjectOf returns the URL or path that an error refers to, or "" if it cannot be determined.
func subjectOf(t *pb.Transfer, e *pb.Error) string {
	source := displaySource(t)
	destination := displayLocation(t.GetDestination())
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
		return "" // storage errors already include the path
	case upload && area != "checksum":
		return destination
	case len(t.GetMirrors()) > 0:
		return ""
	}
	return source
}

// displaySource is like [displayLocation] for a transfer's source, but hides the name of the temporary file for stdin.
func displaySource(t *pb.Transfer) string {
	if t.GetUpload().GetSpooled() {
		return "standard input"
	}
	return displayLocation(t.GetSource())
}

// displayLocation formats an endpoint for display, as a redacted URL or a local path.
func displayLocation(e *pb.Endpoint) string {
	if e.GetUrl() == "" {
		return ""
	}
	return cli.ShownPlace(place.RedactLocation(e.GetUrl()))
}

// withSubject prefixes message with a URL or path, unless it already contains it.
func withSubject(subject, message string) string {
	if strings.Contains(message, subject) {
		return message
	}
	if beginsWithObject(message, subject) {
		return place.SchemeOf(subject).Prefix() + message
	}
	return subject + ": " + message
}

// beginsWithObject reports whether message starts with the "bucket/key" part of url.
func beginsWithObject(message, url string) bool {
	p := place.Of(url)
	return p.Scheme().HasBuckets() && strings.HasPrefix(message, p.Name()+":")
}

// vanishedAdvice is the hint shown when a transfer or sync disappears while the command is waiting for it.
const vanishedAdvice = "The job was deleted, or was lost in a state store failover or restore. Create it again."

// adviceFor returns a hint for a transfer error, or "" to use the default hint for the error code.
func (r *Runner) adviceFor(t *pb.Transfer, e *client.Error) string {
	login := r.loginFlags(flagPrefix(t, e.Message))
	refused := errcode.Code(e.Code) == errcode.Login || t.GetError().GetWebErrorStatus() == "UNAUTHORIZED"
	switch code := errcode.Code(e.Code); {
	case code == errcode.MaybeDuplicate && outgoing.Protocol(t.GetUpload().GetChosenProtocol()).WritesFiles():
		return "Check with the recipient whether the file arrived. To send the file again: " + r.retryCommand(t.GetId()) + "."
	case code == errcode.MaybeDuplicate:
		return "Check on the server whether the upload arrived. If it did not: " + r.retryCommand(t.GetId()) + "."
	case code == errcode.NotFound && t.GetStatus() != pb.Transfer_STATUS_UNSPECIFIED:
		return vanishedAdvice
	case hasOwnAdvice(e.Reason, e.Message, t.GetSource().GetUrl(), t.GetDestination().GetUrl()):
		return ""
	case refused && len(login) > 0:
		return "Authentication failed: check the value of " + strings.Join(login, " and ") + "."
	case refused && remoteOf(t, e.Message) != "": // a remote's credentials take precedence over --user
		return "Update the remote's credentials: " + r.App.CommandLine("remote", "set", remoteOf(t, e.Message), "--secret-file", "FILE") + "."
	case code == errcode.Login && flagPrefix(t, e.Message) != "--":
		return fmt.Sprintf("Check the credentials: pass %suser USER:PASSWORD, or for SFTP a private key with %[1]skey.", flagPrefix(t, e.Message))
	case code == errcode.DestExists:
		return r.adviceForExisting(t)
	case t.GetError().GetWebErrorStatus() == "NOT_FOUND" && r.typedRange(t) != nil:
		found := r.typedRange(t)
		return fmt.Sprintf("Ranges such as %s are not supported. Use shell brace expansion instead: {%s..%s}, outside the quotes.", found[0], found[1], found[2])
	case code == errcode.Status && !progress.CodeMisleads(t):
		return adviceForStatus(t)
	case code == errcode.StatusRetry && isWithinFileServer(t):
		return "Copying within a server requires two connections. If the server allows only one, copy through a local folder; otherwise retry later."
	case code.Retryable() && hasRetried(t):
		return fmt.Sprintf("Gave up after %d attempts since the transfer was created. %s", t.GetAttempts(), code.AdviceFor(e.Message))
	}
	return ""
}

// curlRange matches a curl-style URL range such as [1-9] and captures its bounds.
var curlRange = lazyregexp.New(`\[(\d+|[a-zA-Z])-(\d+|[a-zA-Z])\]`)

// typedRange returns the first curl-style range, such as [1-9], in a download URL. It returns nil if there is none or --globoff
// is set.
func (r *Runner) typedRange(t *pb.Transfer) []string {
	url := t.GetSource().GetUrl()
	if t.GetDirection() == pb.Transfer_UPLOAD || !place.SchemeOf(url).TakesHTTPOptions() || r.App.Given("globoff") {
		return nil
	}
	return curlRange().FindStringSubmatch(place.DecodeEscapes(url))
}

// hasRetried reports whether t allows retries and was attempted more than once, including by previous commands.
func hasRetried(t *pb.Transfer) bool {
	mayRetry := t != nil && (t.Retries == nil || t.GetRetries() > 0)
	return mayRetry && t.GetAttempts() > 1
}

// isWithinFileServer reports whether the source and destination are on the same FTP or SFTP server.
func isWithinFileServer(t *pb.Transfer) bool {
	from := place.Of(t.GetSource().GetUrl())
	to := place.Of(t.GetDestination().GetUrl())
	return from.Scheme().HasHost() && !from.Scheme().OverHTTP() && from.Host() == to.Host()
}

// loginFlags returns the credential flags with the given prefix that were set on the command line.
func (r *Runner) loginFlags(prefix string) (given []string) {
	for _, flag := range []string{prefix + "user", prefix + "key"} {
		if r.App.Given(strings.TrimPrefix(flag, "--")) {
			given = append(given, flag)
		}
	}
	return given
}

// adviceForExisting returns the hint shown when the destination already exists, or "".
func (r *Runner) adviceForExisting(t *pb.Transfer) string {
	if !r.App.Offers("if-exists") {
		return ""
	}
	advice := fmt.Sprintf("To keep it, pass --if-exists skip. To replace it with %s, pass --if-exists overwrite",
		cmp.Or(displaySource(t), "the upload"))
	stored := func(e *pb.Endpoint) bool { return e.GetRemote() != "" || place.SchemeOf(e.GetUrl()).HasBuckets() }
	switch {
	case r.App.Command != nil && r.App.Command.Name() == "get" && stored(t.GetSource()) && stored(t.GetDestination()):
		return "The last argument is the destination. To download both files, add a folder after it, such as ./\n  " + advice + "."
	case t.GetDirection() != pb.Transfer_UPLOAD && r.App.Offers("if-newer"):
		return advice + ", or --if-newer to do so unless it is up to date."
	}
	return advice + "."
}

// flagPrefix returns the flag prefix ("--", "--source-" or "--dest-") for the server that an error message refers to.
func flagPrefix(t *pb.Transfer, message string) string {
	switch {
	case !place.SchemeOf(t.GetSource().GetUrl()).HasHost(), !place.SchemeOf(t.GetDestination().GetUrl()).HasHost():
		return "--"
	case errcode.IsAboutSource(message):
		return "--source-"
	}
	return "--dest-"
}

// remoteOf returns the name of the remote that an error message refers to, or "".
func remoteOf(t *pb.Transfer, message string) string {
	if t.GetDirection() == pb.Transfer_DOWNLOAD || errcode.IsAboutSource(message) {
		return t.GetSource().GetRemote()
	}
	return t.GetDestination().GetRemote()
}

// adviceForStatus returns a hint for the HTTP status of a failed transfer, or "".
func adviceForStatus(t *pb.Transfer) string {
	status := t.GetError().GetWebErrorStatus()
	sends := place.SchemeOf(t.GetDestination().GetUrl()).TakesHTTPOptions() && !errcode.IsAboutSource(t.GetError().GetMessage())
	switch {
	case status == "UNAUTHORIZED":
		return fmt.Sprintf("Authentication required: pass %suser USER:PASSWORD, or a token with %[1]sheader.", flagPrefix(t, t.GetError().GetMessage()))
	case status == "FORBIDDEN":
		return "Check your permissions, and that the signed URL or cookies have not expired. " +
			"Quote signed URLs so that the shell does not interpret & or %."
	case sends && (status == "METHOD_NOT_ALLOWED" || status == "NOT_IMPLEMENTED"):
		return "The server does not accept " + t.GetMethod() + " at this URL: check the URL, or choose another --method or --protocol."
	case sends && (status == "NOT_FOUND" || status == "CONFLICT"):
		return "If the folder does not exist on the server, create it first; a webdav:// or webdavs:// URL does that automatically."
	case status == "NOT_FOUND" && strings.ContainsAny(place.FileName(t.GetSource().GetUrl()), ",;"):
		return "Check the URL. To separate columns with commas or semicolons, start the list with a header such as url,name."
	case status == "NOT_FOUND" || status == "GONE":
		return "Check the URL."
	}
	return ""
}

// startsOver reports whether t is known not to be resumable.
func startsOver(t *pb.Transfer) bool {
	if protocol := outgoing.Protocol(t.GetUpload().GetChosenProtocol()); protocol != "" {
		return !protocol.Resumes()
	}
	return t.GetResponse().GetStatusCode() == http.StatusOK && !t.GetResponse().GetResumable()
}

// unsafeToInterrupt reports whether t is currently sending a non-idempotent request.
func unsafeToInterrupt(t *pb.Transfer) bool {
	u := t.GetUpload()
	once := u.GetChosenProtocol() == string(outgoing.ProtocolPut) || u.GetChosenProtocol() == string(outgoing.ProtocolPost)
	idempotent := t.GetMethod() == http.MethodPut || t.GetMethod() == http.MethodDelete
	mayRepeat := idempotent || u.GetIdempotencyKey() != "" || u.GetRepeatUnsafe()
	return t.GetStatus() == pb.Transfer_RUNNING && once && !mayRepeat
}

// retryCommand returns the command to suggest for retrying a transfer.
func (r *Runner) retryCommand(id string) string {
	if len(r.Target.Servers) > 0 {
		return r.command("retry", id)
	}
	// Without a server, "transfer retry" would exit before the transfer finishes.
	return r.command("rm", id) + ", then run this command again"
}
