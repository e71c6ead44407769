package warmactor

import (
	"cmp"
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/requests/access"
	"godwit/actors/record"
	"godwit/internal/caller"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/warm"
)

// maxWarmSets is the maximum number of warm sets in a namespace.
const maxWarmSets = 100

var errNoWarmSet = &errcode.Error{Code: errcode.WarmNotFound}

// Requests sends requests to warm sets on any node. It is safe for concurrent use.
type Requests struct {
	Router  entity.Requester
	Records *record.Store
	Access  access.Namespaces
}

// Create creates a warm set in ctx's namespace, or returns the existing set if it has the same settings. The name in
// spec is not qualified with the namespace. If replace is set, an existing set adopts the new settings.
//
// secret is a fallback for signing webhook deliveries. It applies if neither spec nor the existing set has a webhook
// secret; used reports whether it did.
func (s *Requests) Create(ctx context.Context, spec warm.Spec, replace bool, secret string) (state warm.State, used bool, err error) {
	spec, e := warm.Normalize(spec)
	if e != nil {
		return state, false, e
	}
	spec.Name = caller.Qualify(ctx, spec.Name)
	if err := s.admit(ctx, &spec); err != nil {
		return state, false, err
	}
	change, err := record.SealWarmSetChange(spec, secret, s.Records.Sealer)
	if err != nil {
		return state, false, err
	}
	op := message.OpCreate
	if replace {
		op = message.OpChange
	}
	state, err = s.ask(ctx, spec.Name, op, change)
	return state, state.Spec.Group.Task != nil && secret != "" && state.Spec.Group.Task.Secret == secret, err
}

// admit applies the access rules and the quota. Concurrent calls may exceed the quota.
func (s *Requests) admit(ctx context.Context, spec *warm.Spec) error {
	example := spec.Download
	example.Destination.Place = place.Of(example.Destination.URL() + "x")
	if e := s.Access.Of(spec.Name).Check(ctx, &example); e != nil {
		e = cmp.Or(s.Access.Of(spec.Name).Check(ctx, &spec.Download), e) // report the folder, not the sample file
		e.Field = "download." + e.Field
		return e
	}
	if e := s.Access.Of(spec.Name).CheckTask(spec.Group.Task); e != nil {
		e.Field = "completionGroup." + e.Field
		return e
	}
	if _, err := s.Get(ctx, spec.Name); !errors.Is(err, errNoWarmSet) {
		return err
	}
	names, err := s.Records.WarmSets(ctx, namespace.Of(spec.Name), "", maxWarmSets)
	if err == nil && len(names) == maxWarmSets {
		return &errcode.Error{
			Code:    errcode.Quota,
			Op:      "create warm set",
			Subject: spec.Name,
			Field:   "name",
			Message: "limit of 100 warm sets reached; remove one first",
		}
	}
	return err
}

func addressOf(name string) record.Address { return record.Address{Kind: record.KindWarm, ID: name} }

func (s *Requests) ask(ctx context.Context, name, op string, call proto.Message) (warm.State, error) {
	var body recordpb.WarmSet
	if err := entity.Ask(ctx, s.Router, addressOf(name), op, call, &body); err != nil {
		return warm.State{}, err
	}
	return record.OpenWarmSet(&body, name, &recordpb.WarmState{}, s.Records.Sealer)
}

// Get returns a warm set's stored state.
func (s *Requests) Get(ctx context.Context, name string) (warm.State, error) {
	return s.Records.WarmSet(ctx, name)
}

// List lists the warm sets in ctx's namespace, sorted by name.
func (s *Requests) List(ctx context.Context, after string, limit int) (found []warm.State, more bool, err error) {
	names, err := s.Records.WarmSets(ctx, caller.Namespace(ctx), after, limit)
	if err != nil {
		return nil, false, err
	}
	for _, name := range names {
		switch state, err := s.Get(ctx, name); {
		case err == nil:
			found = append(found, state)
		case addressOf(name).Unreadable(err):
			found = append(found, warm.State{Spec: warm.Spec{Name: name}, Err: backend.AsError(err)})
		case !errors.Is(err, errNoWarmSet):
			return nil, false, err
		}
	}
	return found, len(names) == limit, nil
}

// Run starts a run. It joins the current run instead, unless that run has been downloading for at least a minute.
func (s *Requests) Run(ctx context.Context, name string) (warm.State, error) {
	return s.ask(ctx, name, message.OpRun, &clusterpb.Empty{})
}

// Delete cancels a warm set's downloads and deletes its record.
func (s *Requests) Delete(ctx context.Context, name string) error {
	if _, err := s.Get(ctx, name); err != nil {
		return err
	}
	err := entity.Ask(ctx, s.Router, addressOf(name), message.OpDelete, &clusterpb.Empty{}, nil)
	if errors.Is(err, errNoWarmSet) { // an earlier attempt already deleted it
		return nil
	}
	return err
}
