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

// A download that completed with a warning about its content may be the wrong file, so running the command again replaces it.

// holdsSuspiciousResult reports whether the destination file comes from an earlier download with a warning about its content.
func (q *acquirer) holdsSuspiciousResult(ctx context.Context, last, want *pb.Transfer) bool {
	n := numberInSeries(last.GetId(), want.GetId())
	if n == 0 || want.GetRemoveSource() {
		return false
	}
	if n > 1 && last.GetStatus() != pb.Transfer_COMPLETED { // an attempt to replace the file may have failed
		last, _ = q.session.Get(ctx, strings.TrimSuffix(fmt.Sprintf("%s-%d", want.GetId(), n-1), "-1"))
	}
	if last.GetRemoveSource() || !q.isSuspicious(ctx, last, want) {
		return false
	}
	inPlace, _ := resultInPlace(ctx, q.session, last) // on error, keep the file
	return inPlace
}

// isSuspicious reports whether a completed download may have the wrong content. It also detects HTML error pages that version
// 0.6.0 saved without a warning.
func (q *acquirer) isSuspicious(ctx context.Context, last, want *pb.Transfer) bool {
	if last.GetStatus() != pb.Transfer_COMPLETED {
		return false
	}
	if slices.ContainsFunc(last.GetWarnings(), func(w *pb.Error) bool { return errcode.Code(w.GetCode()).IsContentWarning() }) {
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
	head, _ := io.ReadAll(io.LimitReader(result, webpage.HeadSize)) // a missing file is not treated as HTML
	return webpage.JudgeSaved(spec, response, head) != webpage.Accept
}

func responseOf(r *pb.Response) content.Response {
	response := content.Response{ActualURL: r.GetActualUrl()}
	for _, h := range r.GetHeaders() {
		response.Headers = append(response.Headers, place.Header{Name: h.GetName(), Value: h.GetValue()})
	}
	return response
}

// failureOf returns a transfer's error. Version 0.6.0 only warned when it saved an HTML page instead of the requested file, so
// that warning also counts as an error.
func failureOf(t *pb.Transfer) error {
	warnsOfPage := func(warning *pb.Error) bool { return warning.GetCode() == string(errcode.WebPage) }
	if t.GetStatus() == pb.Transfer_COMPLETED && slices.ContainsFunc(t.GetWarnings(), warnsOfPage) {
		return errcode.Errorf(errcode.WebPage, "server sent an HTML page instead of the file; run the same command again to replace it")
	}
	return client.ErrorOf(t)
}
