package transferactor

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/tracing"
	"godwit/internal/caller"
	"godwit/internal/webhook"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// Resolver requests a new URL or new headers from a user's endpoint, for a transfer that was paused by a response
// status declared in its spec. The request body is a JSON event whose ID stays the same when the request is repeated
// after a node failure. The context carries the transfer's namespace. Implementations are safe for concurrent use.
type Resolver interface {
	Resolve(ctx context.Context, question webhook.Delivery) (webhook.Resolution, error)
}

// resolveTimeout is the timeout for one resolver request.
const resolveTimeout = 30 * time.Second

// eventAttention is the type of the event that is sent to a resolver.
const eventAttention webhook.EventType = "godwit.transfer.attention"

// questionData describes the transfer in a request to a resolver.
type questionData struct {
	ID string `json:"id"`
	// Source is the source URL without its query.
	Source   string    `json:"source"`
	Status   int       `json:"statusCode"`
	Code     string    `json:"code"`
	Deadline time.Time `json:"attentionDeadline"`
}

// resolve calls the resolver. The request is not part of a run, so a pause does not cancel it.
func (t *transferActor) resolve(ctx actor.Context) {
	id := questionID(&t.state)
	body, err := questionOf(&t.state, id).Marshal()
	if err != nil {
		panic(err) // the data is valid JSON
	}
	resolver := t.cfg.Resolver
	spec := &t.state.Spec
	question := webhook.Delivery{
		URL:     spec.Resolver.URL,
		Secret:  spec.Resolver.Secret,
		ID:      namespace.Plain(id),
		Headers: tracing.Carry(nil, spec.Traceparent),
		Body:    body,
	}
	ns := namespace.Of(t.ID)
	t.Go(ctx, func(c context.Context) any {
		if resolver == nil {
			return &eventReported{event: transfer.Resolved{}}
		}
		c, cancel := context.WithTimeout(caller.WithNamespace(c, ns), resolveTimeout)
		defer cancel()
		answer, err := resolver.Resolve(c, question)
		ev, why := resolved(answer, err)
		if why != nil {
			t.cfg.Logger.WarnContext(c, "resolver returned no usable response", slog.String("transfer", t.ID), slog.Any("error", why))
		}
		return &eventReported{event: ev}
	})
}

// questionID returns the ID of a resolver request. The ID is unique to the request, and every node computes the same
// value.
func questionID(s *transfer.State) string {
	return s.Spec.ID + "." + s.NotBefore.UTC().Format("20060102T150405.000")
}

func questionOf(s *transfer.State, id string) webhook.Event {
	data := questionData{
		ID:       namespace.Plain(s.Spec.ID),
		Source:   place.RedactURL(s.Server().URL()),
		Deadline: s.AttentionDeadline.UTC(),
	}
	if s.Err != nil {
		data.Status = s.Err.Status
		data.Code = string(s.Err.Code)
	}
	raw, err := json.Marshal(data)
	if err != nil {
		panic(err) // strings, numbers and times always marshal
	}
	return webhook.Event{Type: eventAttention, ID: id, Subject: s.Spec.ID, Time: s.Updated, Data: raw}
}

// resolved validates a resolver's response in the same way as user input.
func resolved(r webhook.Resolution, err error) (transfer.Resolved, error) {
	if err != nil || !r.Found {
		return transfer.Resolved{}, err
	}
	ev := transfer.Resolved{Found: true}
	if r.URL != nil {
		url, err := place.NormalizeReplacement(*r.URL, "url")
		if err != nil {
			return transfer.Resolved{}, err
		}
		ev.Source = &url
	}
	if r.Headers != nil {
		headers, err := place.NormalizeHeaders(*r.Headers)
		if err != nil {
			return transfer.Resolved{}, err
		}
		ev.Headers = &headers
	}
	return ev, nil
}
