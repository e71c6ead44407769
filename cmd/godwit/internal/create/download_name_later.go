package create

import (
	"context"
	"slices"
	"strings"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// If a server is slow or unavailable, a download is queued under a temporary name, which the node replaces later.

const (
	// detachedNameTimeout is how long a command run with --detach waits for a host to provide the next file name. A
	// single download without --server uses localNameTimeout instead.
	detachedNameTimeout = 5 * time.Second
	localNameTimeout    = time.Second
)

// mayNameLater reports whether a download can be created before its file name is known. This is not possible with flags
// that depend on the name.
func (dl *downloader) mayNameLater(f *file) bool {
	usesExistingFile := dl.partial != "" || dl.ContinueFile || dl.OnlyNewer
	needsName := usesExistingFile || dl.sums != "" || dl.sync.GetDryRun()
	isPlain := f.request.Options.GetMethod() == "" && len(f.request.Options.GetMirrors()) == 0
	return f.nameless && place.SchemeOf(f.request.Source).TakesHTTPOptions() && isPlain && !needsName
}

// mayNameAllLater reports whether multiple downloads can be queued before their names are known. This is not possible
// when overwriting or skipping existing files, because one download could replace another's file or be skipped because
// of it.
func (dl *downloader) mayNameAllLater(all []*file) bool {
	needsName := func(f *file) bool { return f.nameless && !dl.mayNameLater(f) }
	acceptsExisting := dl.replacesAnyFile() || dl.ifExists == "skip"
	return dl.Detached() && !acceptsExisting && !slices.ContainsFunc(all, needsName)
}

// withTemporaryName returns a request with a temporary file name, which the node replaces later.
func (dl *downloader) withTemporaryName(f *file) (*submit.Request, error) {
	t := f.request.Message()
	t.NameLater = new(true)
	later := dl.requests.Pack(t)
	return later, dl.setName(later, f.hashedName())
}

// useAnswersOrNameLater is like useAnswers, but assigns a temporary name to each file whose name lookup failed with a
// transient error.
func (dl *downloader) useAnswersOrNameLater(files []*file, answers []submit.Answer) (err error) {
	for i, f := range files {
		if !answers[i].Unavailable() {
			continue
		}
		if f.request, err = dl.withTemporaryName(f); err != nil {
			return err
		}
		answers[i] = submit.Answer{}
	}
	dl.useAnswers(files, answers)
	return nil
}

// nameNowOrLater looks up the file name for a single download. With --detach it waits only briefly. If the server does
// not respond, the download reuses an unfinished transfer of the same URL or gets a temporary name.
func (dl *downloader) nameNowOrLater(ctx context.Context, s *session.Session, f *file) error {
	later, err := dl.withTemporaryName(f)
	if err != nil {
		return err
	}
	earlier, err := dl.earlierName(ctx, s, f, later.ID())
	if err != nil {
		return err
	}
	if earlier == f.hashedName() { // a lookup could create a second transfer
		f.request = later
		return nil
	}
	asker := dl.NewNameAsker(s, false, dl.retryPrinter())
	switch {
	case dl.Detached() && dl.local():
		asker.IdleTimeout = localNameTimeout
	case dl.Detached():
		asker.IdleTimeout = detachedNameTimeout
	}
	naming := asker.Start(ctx, []*submit.Request{f.request})
	naming.Await(context.WithoutCancel(ctx))
	a := &naming.Answers[0]
	// Without --server, a background job keeps retrying even after a captive portal or a DNS failure, so queue the
	// download whichever way the name lookup failed. A job on a service might give up on such errors instead.
	inBackground := dl.Detached() && dl.local() && (a.Err != nil || a.Diverted)
	if inBackground || (a.Unavailable() && (dl.Detached() || !submit.IsBusy(a.Err))) {
		if earlier == "" {
			f.request = later
			return nil
		}
		*a = submit.Answer{Name: earlier}
	}
	dl.useAnswers([]*file{f}, naming.Answers)
	return nil
}

// earlierName returns the file name of the existing transfer that the download would resume, or "" if there is none.
// laterID is the ID that the download has if it was queued before its name was known.
func (dl *downloader) earlierName(ctx context.Context, s *session.Session, f *file, laterID string) (string, error) {
	if !dl.CustomID {
		return dl.unfinishedName(ctx, s, f, laterID)
	}
	t, err := s.Get(ctx, f.request.ID())
	switch {
	case client.CodeOf(err) == string(errcode.NotFound):
		return "", nil
	case t.GetNameLater(): // the temporary name differs if the URL has a new signature
		return f.hashedName(), nil
	}
	return place.Of(t.GetDestination().GetUrl()).NameInFolder(), err
}

// unfinishedName returns the file name of an unfinished download of the same URL to the same folder, or "" if there is
// none.
func (dl *downloader) unfinishedName(ctx context.Context, s *session.Session, f *file, laterID string) (string, error) {
	unfinished := []pb.Transfer_Status{pb.Transfer_IDLE, pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED}
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Search: place.RedactURL(f.request.Source), Statuses: unfinished}) {
		if err != nil {
			return "", err
		}
		name := place.Of(t.GetDestination().GetUrl()).NameInFolder()
		named := *f.request
		if dl.setName(&named, name) == nil && (strings.HasPrefix(t.GetId(), named.ID()) || strings.HasPrefix(t.GetId(), laterID)) {
			return name, nil
		}
	}
	return "", nil
}
