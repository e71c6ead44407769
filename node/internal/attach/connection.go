package attach

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"godwit/internal/panics"
	"godwit/node/api"
	"godwit/storage/backend/account"
	"godwit/storage/backend/s3/aws"
)

// Header is the HTTP header that identifies the command making a request.
const Header = "Godwit-Caller"

// Protocol is the name of the protocol that a command upgrades to when it requests [api.AttachPath]. All messages are
// JSON. The command first sends its Settings and receives a welcome message; after that, the node sends queries and the
// command replies to each.
const Protocol = "godwit-caller"

// loginTimeout limits the wait for a reply from a command, which may be suspended.
const loginTimeout = 10 * time.Second

type (
	welcome struct{ ID string }
	// query is a message from the node to a command. It requests the credentials for Server, a token for Scheme or the
	// login for Host, or reports the cookies set by a response from URL.
	query struct {
		Number    int
		Server    *aws.Server
		Scheme    string
		Host      string
		URL       string
		SetCookie [][]byte
	}
	reply struct {
		Number      int
		Credentials aws.Credentials
		Err         *aws.CredentialsError
		Token       account.Token
		TokenErr    *account.TokenError
		Login       login
	}
	login struct {
		Name, Password string
		Found          bool
	}
)

// Handler returns a handler that accepts attach requests and keeps those commands attached until
// closing is closed. It passes all other requests to next, with the calling command in the context.
// It must be served only on a socket that is private to the user.
func (r *Registry) Handler(next http.Handler, closing <-chan struct{}) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Path != api.AttachPath || req.Header.Get("Upgrade") != Protocol {
			next.ServeHTTP(w, req.WithContext(r.withCaller(req.Context(), req.Header.Get(Header))))
			return
		}
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		defer func() { _ = conn.Close() }()
		select {
		case <-closing:
		case <-panics.Start(req.Context(), func() error { return r.serve(conn) }): //nolint:errcheck // a command that fails to attach tries again
		}
	})
}

// serve keeps a command attached until its connection closes.
func (r *Registry) serve(conn io.ReadWriter) error {
	if _, err := io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "+Protocol+"\r\n\r\n"); err != nil {
		return err
	}
	in := json.NewDecoder(conn)
	var settings Settings
	if err := in.Decode(&settings); err != nil {
		return err
	}
	command := &remote{out: json.NewEncoder(conn), waiting: map[int]chan reply{}, ended: make(chan struct{})}
	defer close(command.ended)
	command.mu.Lock() // no query may precede the welcome
	if settings.Cookies.File != nil {
		settings.Cookies.Store = command.storeCookies
	}
	id, detach, err := r.Attach(settings, Secrets{Credentials: command.credentials, Token: command.token, Login: command.login})
	if err == nil {
		defer detach()
		err = command.out.Encode(welcome{ID: id})
	}
	command.mu.Unlock()
	for err == nil {
		var next reply
		if err = in.Decode(&next); err == nil {
			command.deliver(next)
		}
	}
	return err
}

// remote requests secrets from a command in another process.
type remote struct {
	ended chan struct{}
	// logins caches the replies by host.
	logins sync.Map

	mu      sync.Mutex // guards the fields below
	out     *json.Encoder
	sent    int
	waiting map[int]chan reply
}

func (c *remote) ask(ctx context.Context, q query) (reply, error) {
	replied := make(chan reply, 1)
	c.mu.Lock()
	c.sent++
	q.Number = c.sent
	c.waiting[c.sent] = replied
	err := c.out.Encode(q)
	c.mu.Unlock()
	defer c.deliver(reply{Number: q.Number}) // removes the entry if no reply arrived
	if err == nil {
		select {
		case r := <-replied:
			return r, nil
		case <-ctx.Done():
			return reply{}, errors.New("the command that started this transfer is not responding")
		case <-c.ended:
		}
	}
	return reply{}, errors.New("the command that started this transfer exited; run it again")
}

func (c *remote) deliver(r reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if replied, ok := c.waiting[r.Number]; ok {
		delete(c.waiting, r.Number)
		replied <- r
	}
}

func (c *remote) credentials(ctx context.Context, server aws.Server) (aws.Credentials, error) {
	r, err := c.ask(ctx, query{Server: &server})
	switch {
	case err != nil:
		return aws.Credentials{}, &aws.CredentialsError{Message: err.Error(), Temporary: true}
	case r.Err != nil:
		return aws.Credentials{}, r.Err
	}
	return r.Credentials, nil
}

func (c *remote) token(ctx context.Context, scheme string) (account.Token, error) {
	r, err := c.ask(ctx, query{Scheme: scheme})
	switch {
	case err != nil:
		return account.Token{}, &account.TokenError{Message: err.Error(), Temporary: true}
	case r.TokenErr != nil:
		return account.Token{}, r.TokenErr
	}
	return r.Token, nil
}

func (c *remote) login(host string) (name, password string, ok bool) {
	known, cached := c.logins.Load(host)
	if !cached {
		ctx, cancel := context.WithTimeout(context.Background(), loginTimeout)
		defer cancel()
		r, err := c.ask(ctx, query{Host: host})
		if err != nil {
			return "", "", false
		}
		known, _ = c.logins.LoadOrStore(host, r.Login)
	}
	l := known.(login)
	return l.Name, l.Password, l.Found
}

// storeCookies sends cookies to the command and waits for its reply, so that the command has them when the transfer
// finishes.
func (c *remote) storeCookies(u *url.URL, setCookie []string) {
	q := query{URL: u.String()}
	for _, value := range setCookie {
		q.SetCookie = append(q.SetCookie, []byte(value))
	}
	ctx, cancel := context.WithTimeout(context.Background(), loginTimeout)
	defer cancel()
	_, _ = c.ask(ctx, q) // a command that exited needs no cookies
}

func (c Cookies) store(q query) {
	var values []string
	for _, value := range q.SetCookie {
		values = append(values, string(value))
	}
	if u, err := url.Parse(q.URL); err == nil && c.Store != nil {
		c.Store(u, values)
	}
}

// Introduce sends the settings of this process over an upgraded connection. It returns the value of
// [Header], and a function that replies to the node's queries until the connection ends.
func Introduce(conn io.ReadWriter, settings Settings, secrets Secrets) (id string, serve func(context.Context), err error) {
	in := json.NewDecoder(conn)
	out := json.NewEncoder(conn)
	var w welcome
	if err = out.Encode(settings); err == nil {
		err = in.Decode(&w)
	}
	if err != nil {
		return "", nil, fmt.Errorf("send settings to node: %w", err)
	}
	return w.ID, func(ctx context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var writing sync.Mutex
		for {
			var q query
			if in.Decode(&q) != nil {
				return
			}
			panics.Go(ctx, func() {
				if q.URL != "" {
					settings.Cookies.store(q)
				}
				r := secrets.replyTo(ctx, q)
				writing.Lock()
				defer writing.Unlock()
				_ = out.Encode(r) // the reader notices a broken connection
			})
		}
	}, nil
}

func (s Secrets) replyTo(ctx context.Context, q query) reply {
	r := reply{Number: q.Number}
	var err error
	switch {
	case q.Server != nil:
		if r.Credentials, err = s.Credentials(ctx, *q.Server); err != nil && !errors.As(err, &r.Err) {
			r.Err = &aws.CredentialsError{Message: err.Error()}
		}
	case q.Scheme != "":
		if r.Token, err = s.Token(ctx, q.Scheme); err != nil && !errors.As(err, &r.TokenErr) {
			r.TokenErr = &account.TokenError{Message: err.Error()}
		}
	case q.Host != "" && s.Login != nil:
		r.Login.Name, r.Login.Password, r.Login.Found = s.Login(q.Host)
	}
	return r
}
