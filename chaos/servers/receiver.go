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

// maxEvent bounds a delivery, in bytes.
const maxEvent = 8 << 20

// Reply is a receiver's reaction to a delivery.
type Reply string

const (
	// Taken accepts the delivery and responds with 204.
	Taken Reply = "taken"
	// Dropped accepts the delivery and closes the connection without a response.
	Dropped Reply = "dropped"
	// Refused responds with 503.
	Refused Reply = "refused"
)

// event is the part of a delivery that is looked at.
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

// retrySuffix matches what a retry appends to the id of a completion group.
var retrySuffix = regexp.MustCompile(`-r\d+$`)

// isAbout reports whether the event names the completion group or the sync with a qualified id, or a retry of that group.
func (e *event) isAbout(id string) bool {
	original := retrySuffix.ReplaceAllString(e.Subject, "")
	return namespace.Qualify(e.Namespace, original) == id && cmp.Or(e.Data.ID, e.Data.Name) == e.Subject
}

// Receiver is the web server that receives the webhooks of a mix's completion groups and syncs.
type Receiver struct {
	rec    *history.Recorder
	Server *http.Server
	addr   string
	// clocks has the time.Duration by which the clock at an IP address is ahead.
	clocks sync.Map

	mu    sync.Mutex // guards what follows
	hooks map[string]*hook
	// fault is the current fault for deliveries. It applies to each n-th delivery, where n is the
	// field every.
	fault  Reply
	every  int
	number int
}

// hook is the webhook of one group.
type hook struct {
	secret   string
	open     bool
	attempts int
}

// StartReceiver serves on a listener. The caller closes the server.
func StartReceiver(l net.Listener, rec *history.Recorder) *Receiver {
	r := &Receiver{rec: rec, addr: l.Addr().String(), hooks: map[string]*hook{}}
	r.Server = &http.Server{Handler: r, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = r.Server.Serve(l) }() // ends with Close, and says no more than that
	return r
}

// Add makes the hook of a group or a sync.
func (r *Receiver) Add(group string) *pb.Webhook {
	h := &hook{secret: "whsec_" + base64.StdEncoding.EncodeToString([]byte(rand.Text() + rand.Text())[:32])}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hooks[group] = h
	return &pb.Webhook{Url: "http://" + r.addr + "/" + group, Secret: h.secret}
}

// Expect allows deliveries for a group from now on.
func (r *Receiver) Expect(group string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.hooks[group]; h != nil {
		h.open = true
	}
}

// Set injects a fault into each n-th delivery, where n is the argument every.
func (r *Receiver) Set(fault Reply, every int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault = fault
	r.every = every
	r.number = 0
}

// SetClock makes the receiver check the signatures from the host of an address against a clock that is ahead.
// A real receiver would reject them, as the manual says.
func (r *Receiver) SetClock(addr string, ahead time.Duration) {
	ip, _, _ := net.SplitHostPort(addr)
	r.clocks.Store(ip, ahead)
}

// clockOf returns the time at the sender of a request.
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
		return // cut off; nothing was taken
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
		panic(http.ErrAbortHandler) // closes the connection without an answer
	}
}

// take decides the reply to a delivery.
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
