package servers

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"

	"godwit/chaos/history"
	"godwit/internal/webhook"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/namespace"
)

// maxEvent is the maximum size of a webhook body, in bytes.
const maxEvent = 8 << 20

// Reply specifies how the receiver responds to a webhook delivery.
type Reply string

const (
	// Taken accepts the delivery and responds with 204.
	Taken Reply = "taken"
	// Dropped accepts the delivery and closes the connection without a response.
	Dropped Reply = "dropped"
	// Refused responds with 503.
	Refused Reply = "refused"
)

// event holds the webhook payload fields that the receiver checks.
type event struct {
	ID, Subject, Namespace string
	Data                   struct {
		ID, Name   string
		Run, Part  int
		FinishTime string
		Transfers  []struct{ ID, Status, CreateTime string }
		Files      []struct {
			Path, CRC64NVME string
			Size            int64
		}
	}
}

// retrySuffix matches the suffix that is appended to a completion group's ID when the group is retried.
var retrySuffix = regexp.MustCompile(`-r\d+$`)

// isAbout reports whether the event refers to the completion group or sync with the given qualified ID, or to a retry
// of that group.
func (e *event) isAbout(id string) bool {
	original := retrySuffix.ReplaceAllString(e.Subject, "")
	return namespace.Qualify(e.Namespace, original) == id && cmp.Or(e.Data.ID, e.Data.Name) == e.Subject
}

// Receiver is a web server that receives the webhooks of completion groups and syncs in a chaos run.
type Receiver struct {
	rec    *history.Recorder
	Server *http.Server
	addr   string
	// clocks maps IP addresses to their clock offsets, as time.Duration values.
	clocks sync.Map

	mu    sync.Mutex // guards the fields below
	hooks map[string]*hook
	// fault is the fault currently being injected, and every is the interval: a value of 3 affects one delivery in
	// three.
	fault  Reply
	every  int
	number int
}

// hook is the webhook registered for a single group.
type hook struct {
	secret   string
	open     bool
	attempts int
}

// StartReceiver starts a webhook receiver on the given listener. The caller must close it.
func StartReceiver(l net.Listener, rec *history.Recorder) *Receiver {
	r := &Receiver{rec: rec, addr: l.Addr().String(), hooks: map[string]*hook{}}
	r.Server = &http.Server{Handler: r, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = r.Server.Serve(l) }() // returns after Close
	return r
}

// Add registers and returns a webhook for a group or sync.
func (r *Receiver) Add(group string) *pb.Webhook {
	h := &hook{secret: "whsec_" + base64.StdEncoding.EncodeToString([]byte(rand.Text() + rand.Text())[:32])}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hooks[group] = h
	return &pb.Webhook{Url: "http://" + r.addr + "/" + group, Secret: h.secret}
}

// Expect tells the receiver that the group's webhook may be delivered from now on.
func (r *Receiver) Expect(group string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.hooks[group]; h != nil {
		h.open = true
	}
}

// Set starts injecting fault into webhook deliveries. every is the interval: a value of 3 affects one delivery in
// three.
func (r *Receiver) Set(fault Reply, every int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault = fault
	r.every = every
	r.number = 0
}

// SetClock makes the receiver compensate for a skewed clock on addr's host when it verifies webhook signatures. A real
// receiver would reject those signatures, as the manual explains.
func (r *Receiver) SetClock(addr string, ahead time.Duration) {
	ip, _, _ := net.SplitHostPort(addr)
	r.clocks.Store(ip, ahead)
}

// clockOf returns the current time according to the clock of the node that sent the request.
func (r *Receiver) clockOf(req *http.Request) time.Time {
	ip, _, _ := net.SplitHostPort(req.RemoteAddr)
	stored, _ := r.clocks.Load(ip)
	ahead, _ := stored.(time.Duration)
	return time.Now().Add(ahead)
}

// ServeHTTP implements [http.Handler].
func (r *Receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	e := history.Event{At: r.rec.Now()}
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, maxEvent))
	if err != nil {
		return // incomplete request; record nothing
	}
	d := r.take(req, body)
	e.End = r.rec.Now()
	e.Delivery = d
	r.rec.Add(e)
	switch Reply(d.Reply) {
	case Taken:
		w.WriteHeader(http.StatusNoContent)
	case Refused:
		http.Error(w, "refused on purpose", http.StatusServiceUnavailable)
	case Dropped:
		panic(http.ErrAbortHandler) // closes the connection without a response
	}
}

// take validates a delivery and chooses the reply.
func (r *Receiver) take(req *http.Request, body []byte) *history.Delivery {
	group := strings.TrimPrefix(req.URL.Path, "/")
	r.mu.Lock()
	defer r.mu.Unlock()
	d := &history.Delivery{
		Group:   group,
		Webhook: req.Header.Get("webhook-id"),
		Reply:   string(Taken),
		Members: map[string]string{},
	}
	h := r.hooks[group]
	if h == nil {
		d.Reply = string(Refused)
		d.Wrong = "no group has this hook"
		return d
	}
	h.attempts++
	d.Attempt = h.attempts
	r.number++
	if r.fault != "" && r.number%r.every == 0 {
		d.Reply = string(r.fault)
	}
	var e event
	switch err := webhook.Verify(h.secret, req.Header, body, r.clockOf(req)); {
	case !h.open:
		d.Wrong = "it came before the group was enabled"
	case err != nil:
		d.Wrong = err.Error()
	default:
		if err := json.Unmarshal(body, &e); err != nil {
			d.Wrong = err.Error()
		} else if e.ID != d.Webhook || !e.isAbout(group) {
			d.Wrong = fmt.Sprintf("it has the id %q and says %+v", d.Webhook, e)
		}
	}
	d.Run = e.Data.Run
	d.Finished = e.Data.FinishTime
	d.Part = e.Data.Part
	for _, f := range e.Data.Files {
		d.Files = append(d.Files, history.File{Path: f.Path, Size: f.Size, CRC: f.CRC64NVME})
	}
	for _, t := range e.Data.Transfers {
		d.Members[t.ID] = t.Status
		if t.CreateTime == "" {
			d.Missing = append(d.Missing, t.ID)
		}
	}
	return d
}
