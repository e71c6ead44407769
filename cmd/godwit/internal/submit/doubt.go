package submit

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// A doubtful result is never the proof for a repeated command, which fetches the file again.

// holdsDoubtfulResult reports whether the destination still has a doubtful result of the same command. The
// argument last is the last download to the destination, or nil.
func (q *acquirer) holdsDoubtfulResult(ctx context.Context, last, want *pb.Transfer) bool {
	n := numberInSeries(last.GetId(), want.GetId())
	if n == 0 || want.GetRemoveSource() {
		return false
	}
	if n > 1 && last.GetStatus() != pb.Transfer_COMPLETED { // an attempt to replace the result may have failed
		last, _ = q.session.Get(ctx, strings.TrimSuffix(fmt.Sprintf("%s-%d", want.GetId(), n-1), "-1"))
	}
	if last.GetRemoveSource() || !q.doubts(ctx, last, want) {
		return false
	}
	inPlace, _ := resultInPlace(ctx, q.session, last) // after an error the file is kept
	return inPlace
}

// doubts reports whether a download has completed with a warning about its bytes, or with a web page that
// version 0.6.0 has saved without a warning.
func (q *acquirer) doubts(ctx context.Context, last, want *pb.Transfer) bool {
	if last.GetStatus() != pb.Transfer_COMPLETED {
		return false
	}
	if slices.ContainsFunc(last.GetWarnings(), func(w *pb.Error) bool { return errcode.Code(w.GetCode()).DoubtsContent() }) {
		return true
	}
	response := responseOf(last.GetResponse())
	if !response.Page() || want.GetChecksums() != nil {
		return false
	}
	spec := &request.Spec{Source: sourceOf(want), Destination: place.EndAt(want.GetDestination().GetUrl()), Size: want.GetExpectedSize()}
	if !webpage.Applies(spec, response.ContentType()) {
		return false
	}
	result := q.session.Read(ctx, last.GetId(), 0)
	defer result.Close()
	head, _ := io.ReadAll(io.LimitReader(result, webpage.HeadSize)) // a result that is gone is no page
	return webpage.JudgeSaved(spec, response, head) != webpage.Accept
}

func responseOf(r *pb.Response) content.Response {
	response := content.Response{ActualURL: r.GetActualUrl()}
	for _, h := range r.GetHeaders() {
		response.Headers = append(response.Headers, place.Header{Name: h.GetName(), Value: h.GetValue()})
	}
	return response
}

// failureOf is like [client.ErrorOf], but also fails for a record in which version 0.6.0 has warned of a saved web page.
func failureOf(t *pb.Transfer) error {
	warnsOfPage := func(warning *pb.Error) bool { return warning.GetCode() == string(errcode.WebPage) }
	if t.GetStatus() == pb.Transfer_COMPLETED && slices.ContainsFunc(t.GetWarnings(), warnsOfPage) {
		return errcode.Errorf(errcode.WebPage, "the server sent an HTML page in place of the file; the same command replaces it")
	}
	return client.ErrorOf(t)
}
