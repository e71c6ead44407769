package submit

import (
	"cmp"
	"context"
	"errors"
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
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/webpage"
)

const (
	// maxNameRequests is how many names are requested at a time, and maxHostNameRequests how many from one host.
	maxNameRequests     = 128
	maxHostNameRequests = 16
	// hurriedRetries applies to a server that fails without being busy, if a whole list waits for the name.
	hurriedRetries = 2
)

// NameAsker asks servers for the names of files.
type NameAsker struct {
	session *session.Session
	patient bool
	perHost int
	waiting func(cause error, delay time.Duration)
	turns   chan struct{}
}

// NewNameAsker returns an asker that calls waiting before each retry. If patient is set, it retries like a transfer.
func (r *Runner) NewNameAsker(s *session.Session, patient bool, waiting func(error, time.Duration)) *NameAsker {
	a := &NameAsker{session: s, patient: patient, perHost: maxHostNameRequests, waiting: waiting, turns: make(chan struct{}, maxNameRequests)}
	if r.InOrder {
		a.perHost = 1
	}
	return a
}

// Answer is the result of a request for a name.
type Answer struct {
	// Name is "" if the server offers none.
	Name string
	// Page reports that the response is labeled as a web page, and has no Content-Disposition.
	Page bool
	// Diverted reports that a redirect has led to an unexpected web page, whose name is not that of the file.
	Diverted bool
	Err      error
}

// Naming is the requests for names to one host.
type Naming struct {
	// Answers is valid once Await has returned true.
	Answers []Answer
	// Apply gives the requests their names or errors. A list calls it for a [Notes.Naming].
	Apply func()

	done chan struct{}
	// failure is the error of a request that has used up its retries since the last success, or nil.
	failure atomic.Pointer[client.Error]
	// served reports that a request has succeeded.
	served atomic.Bool
}

// Await waits for the answers until ctx ends, and reports whether they have arrived.
func (n *Naming) Await(ctx context.Context) bool {
	select {
	case <-n.done:
	case <-ctx.Done():
	}
	select { // if both have happened, the answers count
	case <-n.done:
		return true
	default:
		return false
	}
}

// Start asks one host for names until ctx ends.
func (a *NameAsker) Start(ctx context.Context, all []*Request) *Naming {
	n := &Naming{Answers: make([]Answer, len(all)), done: make(chan struct{})}
	go func() {
		defer close(n.done)
		var g errgroup.Group
		g.SetLimit(a.perHost)
		for i, r := range all {
			g.Go(func() error {
				n.Answers[i] = a.ask(ctx, n, r.Message())
				return nil
			})
		}
		_ = g.Wait() // the functions return no errors
	}()
	return n
}

func (a *NameAsker) ask(ctx context.Context, n *Naming, want *pb.Transfer) Answer {
	if ctx.Err() != nil {
		return Answer{Err: context.Cause(ctx)}
	}
	if e := n.failure.Load(); e != nil && isSilent(e) && !n.served.Load() && a.perHost > 1 {
		return Answer{Err: e} // otherwise each URL of the host would wait for its own timeout
	}
	attempts := 0
	policy := retryPolicy(want, func(e *client.Error) bool {
		failure := n.failure.Load()
		givenUp := failure != nil && failure.Busy == e.Busy
		mayWait := a.patient || (want.GetRefusePage() && attempts <= hurriedRetries)
		mayRecover := isTemporary(e) && !isSilent(e) && want.GetMethod() == ""
		return !givenUp && (e.Busy || (mayWait && mayRecover))
	})
	policy.Waiting = func(cause error, delay time.Duration) {
		a.waiting(cli.WithLocation(cause, shownPlace(want.GetSource())), delay)
	}
	if limit := want.GetMaxTime(); limit != nil && want.GetNetwork().GetFirstByteTimeout() == nil {
		proto.Merge(want, &pb.Transfer{Network: &pb.Network{FirstByteTimeout: limit}})
	}
	found, err := retry.Get(ctx, policy, func() (*pb.InspectSourceResponse, error) {
		attempts++
		a.turns <- struct{}{}
		defer func() { <-a.turns }()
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
		Diverted: webpage.JudgeName(sourceOf(want), response) == webpage.Refuse,
		Err:      err,
	}
}

func isSilent(e *client.Error) bool { return e.Code == string(errcode.Timeout) }

// IsBusy reports whether a server has asked for fewer requests.
func IsBusy(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Busy
}

// runWhenNamed runs the outcomes that still wait for names in the background, host by host, and returns the others.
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
		own.listed = true
		hosts.Go(func() {
			<-n.done
			n.Apply()
			for _, o := range lines {
				o.want.Notes.Naming = nil
				// After an interruption, a collision with a name that has not arrived would be missed.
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
