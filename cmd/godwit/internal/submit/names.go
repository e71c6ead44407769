package submit

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/retry"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/webpage"
)

const (
	// maxNameRequests and maxHostNameRequests limit concurrent file name lookups, in total and per host.
	maxNameRequests     = 128
	maxHostNameRequests = 16
	// blockingRetries is the number of retries for a file name lookup that the whole list is waiting for.
	blockingRetries = 2
)

// NameAsker looks up file names by querying servers.
type NameAsker struct {
	// IdleTimeout, if positive, fails a host's remaining lookups with a timeout if the host answers none of them for
	// this long.
	IdleTimeout time.Duration

	session   *session.Session
	longRetry bool
	perHost   int
	waiting   func(cause error, delay time.Duration)
	permits   chan struct{}
}

// NewNameAsker returns a NameAsker that calls waiting before each retry. If longRetry is set, lookups are retried as many times as
// the transfer itself would be.
func (r *Runner) NewNameAsker(s *session.Session, longRetry bool, waiting func(error, time.Duration)) *NameAsker {
	a := &NameAsker{session: s, longRetry: longRetry, perHost: maxHostNameRequests, waiting: waiting, permits: make(chan struct{}, maxNameRequests)}
	if r.InOrder {
		a.perHost = 1
	}
	return a
}

// Answer is the result of a file name lookup.
type Answer struct {
	// Name is empty if the server does not suggest one.
	Name string
	// Page is true if the response is an HTML page without a Content-Disposition header.
	Page bool
	// Diverted is true if the request was redirected to an unexpected HTML page, whose name should not be used.
	Diverted bool
	Err      error
}

// Unavailable reports whether the lookup failed with a temporary error.
func (a *Answer) Unavailable() bool {
	return a.Err != nil && errcode.Code(cli.Describe(a.Err).GetCode()).Retryable()
}

// Naming tracks the file name lookups for one host.
type Naming struct {
	// Answers holds the lookup results. It must not be read until Await returns true.
	Answers []Answer
	// Apply copies the lookup results to the requests. It is called once the lookups have finished.
	Apply func()

	done chan struct{}
	// failure is the error of the last lookup that failed after all retries. It is reset to nil when a lookup succeeds.
	failure atomic.Pointer[client.Error]
	// served is true once any lookup has succeeded.
	served atomic.Bool
}

// Await blocks until all lookups finish or ctx is canceled, and reports whether they finished.
func (n *Naming) Await(ctx context.Context) bool {
	select {
	case <-n.done:
	case <-ctx.Done():
	}
	select { // if both are ready, prefer the results
	case <-n.done:
		return true
	default:
		return false
	}
}

// Start begins looking up file names on one host. The lookups stop when ctx is canceled.
func (a *NameAsker) Start(ctx context.Context, all []*Request) *Naming {
	n := &Naming{Answers: make([]Answer, len(all)), done: make(chan struct{})}
	go func() {
		defer close(n.done)
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		timeout := cmp.Or(a.IdleTimeout, math.MaxInt64)
		idle := time.AfterFunc(timeout, func() { cancel(errcode.Errorf(errcode.Timeout, "timed out waiting for the file name")) })
		defer idle.Stop()
		var g errgroup.Group
		g.SetLimit(a.perHost)
		for i, r := range all {
			g.Go(func() error {
				n.Answers[i] = a.ask(ctx, n, r.Message())
				if !n.Answers[i].Unavailable() {
					idle.Reset(timeout)
				}
				return nil
			})
		}
		_ = g.Wait() // the goroutines never return an error
	}()
	return n
}

func (a *NameAsker) ask(ctx context.Context, n *Naming, want *pb.Transfer) Answer {
	if ctx.Err() != nil {
		return Answer{Err: context.Cause(ctx)}
	}
	if e := n.failure.Load(); e != nil && isSilent(e) && !n.served.Load() && a.perHost > 1 {
		return Answer{Err: e} // fail fast instead of timing out once per URL
	}
	attempts := 0
	policy := retryPolicy(want, func(e *client.Error) bool {
		failure := n.failure.Load()
		givenUp := failure != nil && failure.Busy == e.Busy
		retriesPage := want.GetRefusePage() && attempts <= blockingRetries
		mayWait := a.longRetry || retriesPage
		mayRecover := isTemporary(e) && !isSilent(e) && want.GetMethod() == ""
		return !givenUp && (e.Busy || (mayWait && mayRecover))
	})
	policy.Waiting = func(cause error, delay time.Duration) {
		a.waiting(cli.WithLocation(cause, displayLocation(want.GetSource())), delay)
	}
	if limit := want.GetMaxTime(); limit != nil && want.GetNetwork().GetFirstByteTimeout() == nil {
		proto.Merge(want, &pb.Transfer{Network: &pb.Network{FirstByteTimeout: limit}})
	}
	found, err := retry.Get(ctx, policy, func() (*pb.InspectSourceResponse, error) {
		attempts++
		a.permits <- struct{}{}
		defer func() { <-a.permits }()
		return a.session.InspectSource(ctx, want, &pb.InspectSourceRequest{})
	})
	refusal, refused := errors.AsType[*client.Error](err)
	switch {
	case err == nil:
		n.served.Store(true)
		n.failure.Store(nil)
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case refused && isTemporary(refusal):
		n.failure.Store(refusal)
	}
	response := responseOf(found.GetResponse())
	return Answer{
		Name:     found.GetFileName(),
		Page:     response.Page() && response.Header("Content-Disposition") == "",
		Diverted: webpage.Diverted(sourceOf(want), response),
		Err:      err,
	}
}

// sourceOf returns a download's source with its headers.
func sourceOf(want *pb.Transfer) place.End {
	source := place.EndAt(want.GetSource().GetUrl())
	source.Headers = translate.ToHeaders(slices.Concat(want.GetHeaders(), want.GetSource().GetHeaders()))
	return source
}

func responseOf(r *pb.Response) content.Response {
	return content.Response{ActualURL: r.GetActualUrl(), Headers: translate.ToHeaders(r.GetHeaders())}
}

func isSilent(e *client.Error) bool { return e.Code == string(errcode.Timeout) }

// IsBusy reports whether err indicates that the server is throttling requests.
func IsBusy(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Busy
}

// runWhenNamed runs entries in the background once their file names are known, and returns those that need no lookup.
func (l *listRun) runWhenNamed(ctx context.Context, hosts *sync.WaitGroup, all []*outcome) []*outcome {
	unnamed := map[*Naming][]*outcome{}
	all = slices.DeleteFunc(all, func(o *outcome) bool {
		n := o.want.notes().Naming
		if n != nil {
			unnamed[n] = append(unnamed[n], o)
		}
		return n != nil
	})
	for n, lines := range unnamed {
		own := *l
		own.backlog = newBacklog()
		hosts.Go(func() {
			<-n.done
			n.Apply()
			for _, o := range lines {
				o.want.Notes.Naming = nil
				// After an interrupt, do not start any of these entries, because one of them might collide with a file
				// whose name was never looked up.
				o.want.Notes.Err = cmp.Or(o.want.Notes.Err, context.Cause(ctx))
				o.activate()
				o.err = o.want.Notes.Err
				own.settle(o)
			}
			if lines = slices.DeleteFunc(lines, func(o *outcome) bool { return o.err != nil }); len(lines) > 0 {
				own.run(ctx, lines)
			}
		})
	}
	return all
}
