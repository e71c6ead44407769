package audit

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/internal/lazyregexp"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Kind is the category of an audit log entry. Requests without a kind are not logged.
type Kind string

// The kinds of audit log entries.
const (
	Change  Kind = "change"
	Read    Kind = "read"
	Refusal Kind = "refusal"
)

// maxText is the maximum length in bytes of each caller-controlled string.
const maxText = 512

// line is one line of the audit log.
type line struct {
	Time      time.Time `json:"time"`
	Node      string    `json:"node"`
	Kind      Kind      `json:"kind"`
	Caller    string    `json:"caller,omitempty"`
	User      string    `json:"user,omitempty"`
	Role      string    `json:"role,omitempty"`
	Namespace string    `json:"namespace,omitempty"`
	From      string    `json:"from,omitempty"`
	Action    string    `json:"action"`
	// Targets are the IDs or names of the resources that the request refers to.
	Targets []string          `json:"targets,omitempty"`
	Details map[string]string `json:"details,omitempty"`
	// Result is "ok" or an error code. Cause is the error message.
	Result string `json:"result"`
	Cause  string `json:"cause,omitempty"`
}

// Event collects the audit data for one request. It is safe for concurrent use, and the methods of a nil Event do
// nothing.
type Event struct {
	mu   sync.Mutex
	line line
}

type eventKey struct{}

// From returns the event of a request's context, or nil if there is no audit log.
func From(ctx context.Context) *Event {
	e, _ := ctx.Value(eventKey{}).(*Event)
	return e
}

func (e *Event) update(change func(*line)) {
	if e != nil {
		e.mu.Lock()
		defer e.mu.Unlock()
		change(&e.line)
	}
}

func (e *Event) finish() line {
	e.mu.Lock()
	defer e.mu.Unlock()
	slices.Sort(e.line.Targets)
	e.line.Targets = slices.Compact(e.line.Targets)
	return e.line
}

// SetCaller records the caller of the request.
func (e *Event) SetCaller(name, role, namespace string) {
	e.update(func(l *line) {
		l.Caller = shorten(name)
		l.Role = role
		l.Namespace = shorten(namespace)
	})
}

// SetUser records the user name of the caller.
func (e *Event) SetUser(user string) { e.update(func(l *line) { l.User = shorten(user) }) }

// SetAction records the requested action. The kind may be empty.
func (e *Event) SetAction(action string, kind Kind) {
	e.update(func(l *line) {
		l.Action = action
		l.Kind = kind
	})
}

// AddTarget adds the ID or name of an affected resource to the audit event.
func (e *Event) AddTarget(id string) { e.update(func(l *line) { l.addTargets(id) }) }

// AddDetail records a detail that is in neither the request nor the response.
func (e *Event) AddDetail(key, value string) { e.update(func(l *line) { l.addDetail(key, value) }) }

// Fail records the request's error. If the error concerns permissions or limits, the request is logged as a [Refusal].
func (e *Event) Fail(err error) {
	e.update(func(l *line) {
		known, ok := errors.AsType[*errcode.Error](err)
		if !ok {
			l.Result = "aborted"
			return
		}
		l.Result = string(known.Code)
		l.Cause = shorten(known.Message)
		if known.Code == errcode.AuthExpired && l.Kind != "" {
			return // the call was allowed at first and may have read or changed data
		}
		status := known.Code.Info().HTTP
		denied := status == http.StatusUnauthorized || status == http.StatusForbidden
		if denied || known.Code == errcode.NamespaceNotFound {
			l.Kind = Refusal
		}
	})
}

// Describe records the targets and details of a request or response message.
func (e *Event) Describe(m proto.Message) { e.update(func(l *line) { l.describe(m) }) }

func (l *line) describe(m proto.Message) {
	if m == nil || !m.ProtoReflect().IsValid() {
		return
	}
	if m, ok := m.(interface{ GetId() string }); ok {
		l.addTargets(m.GetId())
	}
	if m, ok := m.(interface{ GetIds() []string }); ok {
		l.addTargets(m.GetIds()...)
	}
	if m, ok := m.(interface{ GetName() string }); ok {
		l.addTargets(m.GetName())
	}
	if m, ok := m.(interface{ GetRole() string }); ok {
		l.addDetail("role", m.GetRole())
	}
	if m, ok := m.(interface {
		GetSource() *pb.Endpoint
		GetDestination() *pb.Endpoint
	}); ok {
		l.addPlace("source", m.GetSource().GetUrl())
		l.addPlace("destination", m.GetDestination().GetUrl())
	}
	if m, ok := m.(interface{ GetReplace() bool }); ok {
		l.addFlag("replace", m.GetReplace())
	}
	if m, ok := m.(interface{ GetDryRun() bool }); ok {
		l.addFlag("dryRun", m.GetDryRun())
	}
	switch m := m.(type) {
	case interface{ GetTransfer() *pb.Transfer }:
		l.describe(m.GetTransfer())
	case interface{ GetSync() *pb.Sync }:
		l.describe(m.GetSync())
	case interface{ GetNamespace() *pb.Namespace }:
		l.describe(m.GetNamespace())
	case interface{ GetWarmSet() *pb.WarmSet }:
		l.describe(m.GetWarmSet())
	case interface{ GetRemote() *pb.Remote }:
		l.describe(m.GetRemote())
	case *pb.Transfer:
		l.addFlag("removeSource", m.GetRemoveSource())
	case *pb.Sync:
		l.describeSync(m)
	case *pb.WarmSet:
		l.describe(m.GetDownload())
	case *pb.CreateTransfersRequest:
		l.describeBatch(m.GetTransfers())
	case *pb.EnsureTransfersRequest:
		l.describeBatch(m.GetTransfers())
	case *pb.CreateTransfersResponse:
		for _, result := range m.GetResults() {
			l.describeResult(result.GetTransfer(), result.GetError())
		}
	case *pb.EnsureTransfersResponse:
		for _, result := range m.GetResults() {
			l.describeResult(result.GetTransfer(), result.GetError())
		}
	case *pb.BulkTransfersRequest:
		l.addDetail("action", m.GetAction().String())
	case *pb.ListEntriesRequest:
		l.addPlace("source", cmp.Or(m.GetUrl(), m.GetPlace().GetUrl()))
	case interface{ GetPlace() *pb.Endpoint }:
		l.addPlace("url", m.GetPlace().GetUrl())
	case *pb.LinkContentRequest:
		l.addPlace("source", m.GetUrl())
	case *pb.UpdateTransferRequest:
		l.addPlace("url", m.GetUrl())
	case *pb.Remote:
		l.addPlace("url", m.GetUrl())
	case *pb.Namespace:
		l.addDetail("roots", strings.Join(m.GetRoots(), ","))
		l.addDetail("egressAllow", strings.Join(m.GetEgressAllow(), ","))
		l.addDetail("commands", strings.Join(m.GetCommands(), ","))
	case *pb.Binding:
		l.addDetail("issuer", m.GetIssuer())
		l.addDetail("subject", m.GetSubject())
		l.addDetail("group", m.GetGroup())
	}
}

func (l *line) describeBatch(transfers []*pb.Transfer) {
	for _, t := range transfers {
		l.addFlag("removeSource", t.GetRemoveSource())
	}
}

func (l *line) describeResult(t *pb.Transfer, e *pb.Error) {
	l.addTargets(t.GetId())
	l.addDetail("error", e.GetCode())
}

func (l *line) addTargets(ids ...string) {
	for _, id := range ids {
		if id != "" {
			l.Targets = append(l.Targets, shorten(id))
		}
	}
}

func (l *line) addPlace(key, url string) {
	if url != "" {
		l.addDetail(key, place.RedactURL(url))
	}
}

func (l *line) addFlag(key string, set bool) {
	if set {
		l.addDetail(key, "true")
	}
}

func (l *line) addDetail(key, value string) {
	if value == "" {
		return
	}
	if l.Details == nil {
		l.Details = map[string]string{}
	}
	l.Details[key] = shorten(value)
}

// misplaced matches a stored token or a JWT that a caller passed by mistake in place of a name.
var misplaced = lazyregexp.New(`gwt_[A-Z2-7]{20,}|eyJ[\w-]+\.eyJ[\w.-]+`)

// shorten redacts tokens in caller-supplied text and truncates it for the log.
func shorten(text string) string {
	if strings.Contains(text, "gwt_") || strings.Contains(text, "eyJ") {
		text = misplaced().ReplaceAllString(text, "[token]")
	}
	return strings.ToValidUTF8(text[:min(len(text), maxText)], "")
}
