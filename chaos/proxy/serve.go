package proxy

import (
	"bytes"
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"
)

const (
	// serverTimeout is the timeout for a single request to the server.
	serverTimeout = 2 * time.Minute
	// maxWhole is the maximum size in bytes of a body that is buffered in memory. The largest such bodies are the parts
	// of multipart uploads.
	maxWhole = 64 << 20
)

// answer is a server's response, with either a buffered or a streaming body.
type answer struct {
	status int
	header http.Header
	body   []byte
	stream io.ReadCloser
}

// serve handles a request from a node.
func (p *Proxy) serve(node string, w http.ResponseWriter, r *http.Request) {
	c := p.read(node, r)
	rule, delay := p.matchRule(c)
	c.seen.Fault = string(rule.Do)
	defer func() { p.opts.Record(c.event(p)) }()
	p.idle(r.Context(), delay)
	var a answer
	if unasked(rule) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return // the client disconnected
		}
	} else {
		var err error
		if a, err = p.forward(c, rule); err != nil {
			panic(http.ErrAbortHandler) // the outcome is unknown
		}
		c.seen.Status = a.status
		defer a.close()
	}
	c.answered = p.opts.Clock()
	if rule.Then != nil {
		rule.Then()
	}
	p.tell(w, c, rule, a)
}

// unasked reports whether a rule fails a call before it reaches the server.
func unasked(r *Rule) bool {
	return r.Do == Drop || ((r.Do == Refuse || r.Do == Hang) && !r.After)
}

// tell sends the response to the client, unless the rule withholds it.
func (p *Proxy) tell(w http.ResponseWriter, c *call, rule *Rule, a answer) {
	switch rule.Do {
	case Lose, Drop:
		panic(http.ErrAbortHandler) // closes the connection without a response
	case Hang:
		select {
		case <-c.r.Context().Done():
		case <-p.ctx.Done():
		}
		panic(http.ErrAbortHandler)
	case Refuse:
		a.close()
		a = refuse(rule)
	case Truncate:
		truncate(w, c, a)
	}
	send(w, c, a)
}

// refuse returns the error response that a rule specifies.
func refuse(rule *Rule) answer {
	status, code := rule.refusal()
	var text bytes.Buffer
	text.WriteString(xml.Header)
	fmt.Fprintf(&text, "<Error><Code>%s</Code><Message>refused on purpose</Message></Error>", code)
	return answer{status: status, header: http.Header{"Content-Type": {"application/xml"}}, body: text.Bytes()}
}

// send relays a response to the client.
func send(w http.ResponseWriter, c *call, a answer) {
	if c.r.Context().Err() != nil {
		return // the client disconnected
	}
	maps.Copy(w.Header(), a.header)
	w.WriteHeader(a.status)
	c.seen.Told = a.status
	if c.r.Method == http.MethodHead {
		return
	}
	if _, err := io.Copy(w, a.reader()); err != nil {
		panic(http.ErrAbortHandler) // the body is incomplete
	}
}

// truncate sends half of the response body and aborts the handler. It does not return.
func truncate(w http.ResponseWriter, c *call, a answer) {
	body, err := io.ReadAll(io.LimitReader(a.reader(), maxWhole))
	if err == nil && len(body) > 1 && c.r.Method != http.MethodHead {
		maps.Copy(w.Header(), a.header)
		w.Header().Set("Content-Length", fmt.Sprint(len(body)))
		w.WriteHeader(a.status)
		_, _ = w.Write(body[:len(body)/2]) // the client may have disconnected
		_ = http.NewResponseController(w).Flush()
	}
	panic(http.ErrAbortHandler)
}

func (a answer) reader() io.Reader {
	if a.stream != nil {
		return a.stream
	}
	return bytes.NewReader(a.body)
}

func (a answer) close() {
	if a.stream != nil {
		a.stream.Close()
	}
}

// forward sends a call to the server. A fully received request is executed in full, even if the
// client has disconnected.
func (p *Proxy) forward(c *call, rule *Rule) (answer, error) {
	var body io.Reader = c.r.Body
	var held []byte
	if c.whole() || rule.Do == Duplicate {
		var err error
		if held, err = io.ReadAll(io.LimitReader(body, maxWhole)); err != nil {
			return answer{}, fmt.Errorf("read the request: %w", err)
		}
		body = bytes.NewReader(held)
	}
	if c.seen.Record && c.seen.Op == "put" {
		c.note(held)
	}
	a, err := p.ask(c.r, body)
	if err != nil {
		return answer{}, err
	}
	c.seen.ETag = strings.Trim(a.header.Get("ETag"), `"`)
	if c.whole() {
		if a.body, err = io.ReadAll(io.LimitReader(a.stream, maxWhole)); err != nil {
			return answer{}, fmt.Errorf("read the answer: %w", err)
		}
		a.close()
		a.stream = nil
	}
	if c.seen.Op == "upload.create" {
		c.noteUpload(a.body)
	}
	p.repeat(c, rule, held, a)
	return a, nil
}

// ask forwards a request unchanged.
func (p *Proxy) ask(r *http.Request, body io.Reader) (answer, error) {
	ctx, cancel := context.WithTimeout(p.ctx, serverTimeout)
	u := *r.URL
	u.Scheme = p.server.Scheme
	u.Host = p.server.Host
	out := (&http.Request{
		Method:        r.Method,
		URL:           &u,
		Host:          r.Host,
		Header:        r.Header.Clone(),
		ContentLength: r.ContentLength,
	}).WithContext(ctx)
	out.Header.Del("Connection")
	if _, named := out.Header["User-Agent"]; !named {
		out.Header["User-Agent"] = nil // suppress Go's default User-Agent
	}
	if r.ContentLength != 0 {
		out.Body = io.NopCloser(body)
	}
	resp, err := p.opts.Transport.RoundTrip(out)
	if err != nil {
		cancel()
		return answer{}, fmt.Errorf("ask the server: %w", err)
	}
	resp.Header.Del("Connection")
	return answer{status: resp.StatusCode, header: resp.Header, stream: &ending{resp.Body, cancel}}, nil
}

// ending is a body that cancels a context when it is closed.
type ending struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (e *ending) Close() error {
	defer e.cancel()
	return e.ReadCloser.Close()
}

// copied is a request that will be replayed.
type copied struct {
	r    *http.Request
	body []byte
}

// repeat implements the Duplicate action. If rule calls for it, repeat saves a copy of the request to replay later. If
// the request wrote an object, repeat also replays any earlier requests saved for the same key.
func (p *Proxy) repeat(c *call, rule *Rule, body []byte, a answer) {
	var due []copied
	p.mu.Lock()
	if a.status/100 == 2 && c.r.Method == http.MethodPut {
		due = p.kept[c.seen.Key]
		delete(p.kept, c.seen.Key)
	}
	if rule.Do == Duplicate && c.r.Method == http.MethodPut {
		p.kept[c.seen.Key] = append(p.kept[c.seen.Key], copied{r: c.r.Clone(p.ctx), body: body})
	}
	p.mu.Unlock()
	for _, d := range due {
		if a, err := p.ask(d.r, bytes.NewReader(d.body)); err == nil {
			a.close()
		}
	}
}
