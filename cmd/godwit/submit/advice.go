package submit

import (
	"net/http"
	"strings"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/terminal"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/remote"
)

// advise adds what can be done about a failed transfer, where its code alone says too little.
func (j *Job) advise(t *pb.Transfer, err error) error {
	code, status := errcode.Code(client.CodeOf(err)), t.GetResponse().GetStatusCode()
	switch {
	case code == errcode.MaybeDuplicate && remote.Protocol(t.GetUpload().GetChosenProtocol()).WritesFiles():
		return cli.WithAdvice(err, "Ask the receiver what has arrived. To send the file again: "+j.retryCommand(t.GetId())+".")
	case code == errcode.MaybeDuplicate:
		return cli.WithAdvice(err, "Look at the server whether the upload arrived. If it did not: "+j.retryCommand(t.GetId())+
			".\n  An --idempotency-key lets godwit repeat it by itself.")
	case locator.SchemeOf(t.GetDestination().GetUrl()).TakesHTTPOptions() && (status == http.StatusMethodNotAllowed || status == http.StatusNotImplemented):
		return cli.WithAdvice(err, "Check the URL, or choose another --method or --protocol: the server does not take "+t.GetMethod()+" there.")
	case locator.SchemeOf(t.GetDestination().GetUrl()).TakesHTTPOptions() && (status == http.StatusNotFound || status == http.StatusConflict):
		return cli.WithAdvice(err, "Check the URL. If its folder does not exist on the server, create it first. On a WebDAV server, a webdav:// or webdavs:// URL does that.")
	case code.Retryable() && strings.HasPrefix(code.Info().Advice, "Wait: "):
		return cli.WithAdvice(err, "Its tries are used up. Run the command again later to go on.")
	}
	return err
}

// interruptsUnrepeatable reports whether an interruption now would cut off a request that is not
// safe to repeat.
func interruptsUnrepeatable(t *pb.Transfer) bool {
	u := t.GetUpload()
	once := u.GetChosenProtocol() == string(remote.ProtocolPut) || u.GetChosenProtocol() == string(remote.ProtocolPost)
	idempotent := t.GetMethod() == http.MethodPut || t.GetMethod() == http.MethodDelete
	return t.GetStatus() == pb.Transfer_RUNNING && once && !idempotent && u.GetIdempotencyKey() == "" && !u.GetRepeatUnsafe()
}

// retryCommand returns the command that repeats a request which godwit does not repeat by itself.
// Without a server the retry would end with its command, so the transfer is removed and created
// again.
func (j *Job) retryCommand(id string) string {
	if len(j.Target.Servers) > 0 {
		return terminal.QuoteAll(j.command("retry", id))
	}
	return terminal.QuoteAll(j.command("rm", id)) + ", then run this command again"
}
