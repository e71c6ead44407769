package create

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/manifest"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/filter"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// nameDelay is how long to wait for a slow host to provide file names before starting the other downloads in a list.
const nameDelay = 3 * time.Second

// inspectSources fetches the information that the command line does not provide: server-chosen file names and the
// content of checksum files.
func (dl *downloader) inspectSources(ctx context.Context, s *session.Session, all []*file) ([]*file, error) {
	if err := dl.nameAll(ctx, s, all); err != nil {
		return nil, err
	}
	all, err := dl.distinct(all)
	switch {
	case ctx.Err() != nil && dl.input == "":
		return nil, context.Cause(ctx)
	case ctx.Err() != nil: // the list is still reported, but not submitted
		return all, nil
	case err != nil:
		return nil, err
	case dl.isSingle(all) && all[0].failed():
		return nil, all[0].note().Err
	}
	if err := dl.requireChecksumFile(ctx, s, all); err != nil {
		return nil, err
	}
	for f := range dl.checks.each(all) {
		if err := dl.declareChecksums(f); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// isSingle reports whether the command downloads one file that does not come from a list.
func (dl *downloader) isSingle(all []*file) bool { return len(all) == 1 && dl.input == "" }

// nameAll asks the servers for the names of the downloads that have none yet. If a lookup fails, the download is marked
// as failed. Lookups on a slow host continue in the background while other downloads start, unless the command needs
// all names up front.
func (dl *downloader) nameAll(ctx context.Context, s *session.Session, all []*file) error {
	if dl.isSingle(all) && dl.mayNameLater(all[0]) {
		return dl.nameNowOrLater(ctx, s, all[0])
	}
	byHost := map[string][]*file{}
	for _, f := range all {
		if !f.nameless {
			continue
		}
		host := place.Of(f.request.Source).Host()
		if dl.InOrder {
			host = ""
		}
		byHost[host] = append(byHost[host], f)
	}
	if len(byHost) == 0 {
		return nil
	}
	mayQueue := dl.transfer.GetGroup() != "" || dl.Target.Slots == 1 // a late name would change the order
	keepsOrder := dl.InOrder || mayQueue
	isPlainList := dl.input != "" && dl.sums == ""
	awaitsTransfers := !dl.Detached() && !dl.sync.GetDryRun()
	needsAll := keepsOrder || !isPlainList || !awaitsTransfers
	asker := dl.NewNameAsker(s, !needsAll, dl.retryPrinter())
	mayNameLater := dl.mayNameAllLater(all)
	if mayNameLater {
		asker.IdleTimeout = detachedNameTimeout
	}
	namings := map[string]*submit.Naming{}
	for host, files := range byHost {
		namings[host] = asker.Start(ctx, requestsOf(files))
	}
	waitCtx := context.WithoutCancel(ctx) // the lookups themselves are canceled by ctx
	if !needsAll {
		var cancel context.CancelFunc
		waitCtx, cancel = context.WithTimeout(waitCtx, nameDelay)
		defer cancel()
	}
	late := &lateNames{downloader: dl, all: all}
	for host, files := range byHost {
		naming := namings[host]
		switch {
		case !naming.Await(waitCtx):
			naming.Apply = func() { late.apply(files, naming.Answers) }
			for _, f := range files {
				f.note().Naming = naming
			}
		case mayNameLater:
			if err := dl.useAnswersOrNameLater(files, naming.Answers); err != nil {
				return err
			}
		default:
			if dl.Detached() && slices.ContainsFunc(naming.Answers, func(a submit.Answer) bool { return a.Unavailable() }) {
				dl.warn("some file names are unknown, and these options need them before the downloads are queued; " +
					"specify the names, or run the command again later")
			}
			dl.useAnswers(files, naming.Answers)
		}
	}
	return dl.separateNameless(all)
}

// needsOtherNode reports whether a lookup failed because the node is shutting down, rather than because of the server.
func needsOtherNode(err error) bool { return client.CodeOf(err) == string(errcode.ShuttingDown) }

// lateNames assigns file names to downloads after other downloads in the list have started. It is safe for concurrent
// use.
type lateNames struct {
	*downloader
	mu sync.Mutex
	// writers counts the files that are written to each destination, ignoring case, so that name collisions can be
	// detected. It is built on first use from all, the files in the list.
	all     []*file
	writers map[string]int
}

// apply assigns names to one host's files. A hash is added to any name that may collide with another file.
func (l *lateNames) apply(files []*file, answers []submit.Answer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.writers == nil {
		l.writers = map[string]int{}
		l.count(l.all)
		l.all = nil
	}
	l.useAnswers(files, answers)
	l.count(files)
	for _, f := range files {
		if !f.nameless && l.writers[filter.Fold(f.destinationKey())] > 1 {
			f.note().Err = l.addHash(f)
		}
		if l.FailedFile != "" {
			f.note().Text = manifest.Format(f.savedEntry())
		}
	}
}

func (l *lateNames) count(files []*file) {
	for _, f := range files {
		if !f.nameless {
			l.writers[filter.Fold(f.destinationKey())]++
		}
	}
}

// useAnswers applies the name lookup results to one host's files, marking failed lookups.
func (dl *downloader) useAnswers(files []*file, answers []submit.Answer) {
	sendsFiles := map[string]bool{}
	for i, a := range answers {
		if a.Name != "" && !a.Page {
			sendsFiles[scriptOf(files[i])] = true
		}
	}
	for i, f := range files {
		a := answers[i]
		switch {
		case a.Err != nil && (isInconclusive(a.Err) || !dl.needsTransfer(f.request.Options)):
			f.note().Err = a.Err
		case a.Diverted, a.Page && sendsFiles[scriptOf(f)]:
			f.note().Err = errcode.Errorf(errcode.WebPage, "server returned an HTML page instead of a file; "+
				"to save the page, use a file name ending in .html")
		case a.Name != "":
			f.note().Err = dl.setName(f.request, a.Name)
		}
		namedByServer := a.Name != "" || place.Nameless(f.request.Source)
		f.request.AutoName = namedByServer && !dl.replacesAnyFile()
		f.nameless = f.failed()
	}
}

// isInconclusive reports whether a name lookup failed for a reason that says nothing about the file.
func isInconclusive(err error) bool {
	return submit.IsBusy(err) || cli.StoppedWaiting(err) || needsOtherNode(err)
}

// replacesAnyFile reports whether the user asked to overwrite an existing file with the server-provided name, even if
// it was downloaded from a different URL. For example, a nightly script may fetch export?date=…, which returns the same
// file name for every date. See TestNameFromTheServerKeepsTheFileOfAnotherURL.
func (dl *downloader) replacesAnyFile() bool {
	return dl.ifExists == "overwrite" && !dl.OnlyNewer
}

// scriptOf returns a download's URL up to the first "=". URLs that differ only in their query values, such as
// export?date=…, therefore give the same result.
func scriptOf(f *file) string {
	script, _, _ := strings.Cut(f.request.Source, "=")
	return script
}

// needsTransfer reports whether a download whose file name lookup failed should be created anyway, using the name in
// its URL. This is the case for URLs given on the command line, for transfers that may still succeed, and for transfers
// with a completion group, webhook or notification. Other list entries fail immediately, because a server that is
// blocking the client may respond with any error.
func (dl *downloader) needsTransfer(t *pb.Transfer) bool {
	mayRecover := len(t.GetMirrors())+len(t.GetRecoverableStatuses()) > 0 || t.GetStartTime() != nil || dl.InOrder
	isAwaited := t.GetCompletionGroup() != "" || t.GetWebhook() != nil || len(t.GetNotifications()) > 0
	return dl.input == "" || mayRecover || isAwaited
}
