package send

import (
	"context"
	"io"
	"net/http" //nolint:depguard // only for constants; no request is made here
	"path"
	"slices"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/webpage"
)

// writeOnly lists the statuses with which a server that only accepts uploads refuses a GET. Status 404 is not one of
// them, because it is also the response once a portal is gone.
var writeOnly = []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented}

// PageCheck holds what [Sender.Confirm] needs to know about an upload.
type PageCheck struct {
	// Server reads from the destination, and At is the upload's URL there.
	Server backend.Opener
	At     backend.Location
	// WritesFile is set if the content becomes the file at that URL. Interceptable is set if a captive portal could
	// respond instead of the server.
	WritesFile, Interceptable bool
}

// Confirm returns ev, or a failure if ev reports a response that came from a login page or captive portal.
func (s *Sender) Confirm(ctx context.Context, c PageCheck, ev transfer.Answered) transfer.Event {
	confirmed := true
	var err error
	switch webpage.JudgeUpload(c.At.End, c.WritesFile, &ev.Response, ev.Body) {
	case webpage.Refuse:
		confirmed = false
	case webpage.NeedsReadBack:
		confirmed, err = s.readBack(ctx, c, ev.CRC64)
	case webpage.NeedsProbe:
		confirmed = !c.Interceptable || !c.findsPortal(ctx, &ev)
	}
	if confirmed {
		return ev
	}
	e := errcode.Errorf(errcode.Status, "upload ended at a web page and may not have arrived; the server or a captive portal may require a login. "+
		"If the server confirms uploads with this page, send the header 'Accept: text/html'")
	e.Status = ev.Response.StatusCode
	if err != nil && backend.IsTransient(err) {
		e = backend.AsError(err)
	}
	// Unknown keeps a long-retry job from repeating a POST.
	return s.failed(ctx, &upload.Failure{Err: e, Unknown: true, Answer: &upload.Answer{Redacted: ev.Response, Body: ev.Body, Size: ev.BodySize}})
}

// readBack reports whether the server has the content, whose CRC-64/NVME is sum, or is write-only. It reads the whole file,
// because an earlier version may have the same size and beginning.
func (s *Sender) readBack(ctx context.Context, c PageCheck, sum uint64) (bool, error) {
	req := c.At.Request()
	req.Whole = true
	req.KnownSize = s.Size()
	req.AcceptUnconfirmed = true
	resp, err := c.Server.Open(ctx, req)
	if err != nil {
		return slices.Contains(writeOnly, backend.AsError(err).Status), err
	}
	defer func() { _ = resp.Body.Close() }()
	defer func() { s.run.RemoveInFlight(s.run.InFlight()) }()
	crc := crc64nvme.New()
	n, err := io.Copy(io.MultiWriter(crc, limiter{s.run}), io.LimitReader(resp.Body, s.Size()+1))
	return n == s.Size() && crc.Sum64() == sum, err
}

// findsPortal reports whether the upload's response is also sent for a URL that does not exist. The upload's own URL would
// prove nothing, because many forms look the same before and after they are submitted.
func (c PageCheck) findsPortal(ctx context.Context, ev *transfer.Answered) bool {
	folder, _ := path.Split(place.RedactURL(c.At.URL()))
	c.At.Place = place.Of(folder + "godwit-portal-check")
	resp, err := c.Server.Open(ctx, c.At.Request())
	if err != nil {
		return false
	}
	defer func() { _ = resp.Body.Close() }()
	body, _ := io.ReadAll(io.LimitReader(resp.Body, upload.MaxAnswer)) // a portal may close the connection abruptly
	return webpage.IsPortal(&ev.Response, ev.Body, resp.Redacted.ActualURL, body)
}
