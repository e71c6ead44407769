package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func serveFunc(t *testing.T, handler http.HandlerFunc) (url string) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func storedLogin(password string) func(*network.Config) {
	return func(c *network.Config) {
		c.Login = func(string) (string, string, bool) { return "bob", password, password != "" }
	}
}

func TestLoginAtAnotherServer(t *testing.T) {
	token := place.Header{Name: "Authorization", Value: "Bearer sesame"}
	for name, tc := range map[string]struct {
		stored, linked string
		given          place.Header
		mirror         bool
		logins         int32
		want           string
	}{
		"stored":            {stored: "sesame", logins: 1, want: " (redirect target) rejected the credentials from ~/.netrc"},
		"stored and given":  {stored: "sesame", given: place.LoginHeader("eve:other"), logins: 1, want: " (redirect target) rejected the credentials from"},
		"in the redirect":   {linked: "bob:sesame@", logins: 1, want: " (redirect target) rejected the credentials in the redirect URL"},
		"password withheld": {given: place.LoginHeader("bob:sesame"), want: " (redirect target) was sent no credentials"},
		"token withheld":    {given: token, want: " (redirect target) was sent no credentials"},
		"mirror":            {stored: "sesame", mirror: true, logins: 1, want: " rejected the credentials from ~/.netrc"},
		"mirror with token": {given: token, mirror: true, want: " was sent no credentials"},
	} {
		t.Run(name, func(t *testing.T) {
			var logins atomic.Int32
			other := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/login" { // this redirect does not mean that the password is accepted
					http.Redirect(w, r, "/login", http.StatusFound)
					return
				}
				if r.Header.Get("Authorization") != "" {
					logins.Add(1)
				}
				w.WriteHeader(http.StatusUnauthorized)
			})
			archive := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
				http.Redirect(w, r, strings.Replace(other, "//", "//"+tc.linked, 1)+"/start", http.StatusFound)
			})
			c := newClient(t, nil, storedLogin(tc.stored))
			for i := range 5 {
				req := first(fmt.Sprint(archive, "/", i, "/f"))
				if tc.given.Name != "" {
					req.Headers = []place.Header{tc.given}
				}
				if tc.mirror {
					req.Home = req.URL
					req.URL = other + "/login"
				}
				_, _, err := fetch(t, c, req)
				message := backend.AsError(err).Message
				if !strings.Contains(message, other+tc.want) || !errcode.HasAdvice(message) || strings.Contains(message, "sesame") {
					t.Fatalf("file %d: got %q, want advice and %q", i, message, other+tc.want)
				}
			}
			if got := logins.Load(); got != tc.logins {
				t.Errorf("the other server got %d logins, want %d", got, tc.logins)
			}
		})
	}
}

// redirectToLogin returns the URLs of an archive and of its login host, which responds with a status.
func redirectToLogin(t *testing.T, status int) (archive, login string) {
	login = serveFunc(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
	archive = serveFunc(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, login, http.StatusFound) })
	return archive, login
}

func TestForbiddenLoginIsNamed(t *testing.T) {
	login := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if _, _, ok := r.BasicAuth(); !ok {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		w.WriteHeader(http.StatusForbidden)
	})
	archive := serveFunc(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, login, http.StatusFound) })
	for password, want := range map[string]bool{"sesame": true, "": false} {
		_, _, err := fetch(t, newClient(t, nil, storedLogin(password)), first(archive+"/f"))
		message := backend.AsError(err).Message
		if strings.Contains(message, login+" (redirect target) was sent credentials") != want {
			t.Errorf("with the password %q: got %q", password, message)
		}
	}
}

func TestServiceSaysThatItIgnoresNetrc(t *testing.T) {
	archive, _ := redirectToLogin(t, http.StatusUnauthorized)
	_, _, err := fetch(t, newClient(t, nil), first(archive+"/f"))
	if message := backend.AsError(err).Message; !strings.HasSuffix(message, "(a service ignores your ~/.netrc)") {
		t.Errorf("got %q", message)
	}
}

func TestSlowRefusalGetsOnePassword(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	var logins atomic.Int32
	second := make(chan struct{})
	server := serveFunc(t, func(w http.ResponseWriter, _ *http.Request) {
		if logins.Add(1) == 2 {
			close(second)
		}
		select {
		case <-second:
		case <-time.After(4 * time.Second):
		}
		w.WriteHeader(http.StatusUnauthorized)
	})
	c := newClient(t, nil)
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			req := first(server + "/f")
			req.Headers = []place.Header{place.LoginHeader("bob:sesame")}
			req.Network.FirstByteTimeout = time.Minute
			if _, _, err := fetch(t, c, req); backend.AsError(err).Status != http.StatusUnauthorized {
				t.Errorf("got %v, want status 401", err)
			}
		})
	}
	all.Wait()
	if got := logins.Load(); got != 1 {
		t.Errorf("the server got %d logins, want 1", got)
	}
}

func TestLoginHostLeadsBack(t *testing.T) {
	var archive string
	login := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "sesame" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		http.Redirect(w, r, archive+"/granted", http.StatusFound)
	})
	archive = serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/granted" {
			http.Redirect(w, r, login, http.StatusFound)
			return
		}
		fmt.Fprint(w, "ok")
	})
	c := newClient(t, nil, storedLogin("sesame"))
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			req := first(archive + "/f")
			req.Headers = []place.Header{place.LoginHeader("bob:sesame")}
			if _, data, err := fetch(t, c, req); err != nil || string(data) != "ok" {
				t.Errorf(`got %q, %v; want "ok"`, data, err)
			}
		})
	}
	all.Wait()
}

func TestForbiddenHEADIsNoLoad(t *testing.T) {
	var heads atomic.Int32
	signed := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead {
			heads.Add(1)
			w.WriteHeader(http.StatusForbidden)
		}
	})
	const files = 40
	c := newClient(t, nil)
	gates := hostgate.New()
	for i := range files {
		if _, err := c.Stat(gates.Context(t.Context(), hostgate.Call{}), backend.At(fmt.Sprint(signed, "/", i))); err != nil {
			t.Fatal(err)
		}
	}
	if u := gates.Usage()[0]; heads.Load() != files || u.Refusals != 0 || u.Logins[0].Learned.RequestRate != 0 {
		t.Errorf("got %d HEAD requests and %+v, want %d without refusals or a limit", heads.Load(), u, files)
	}
}

func TestDeferredLogin(t *testing.T) {
	deferred := place.DeferredLoginHeader("bob:sesame")
	for name, tc := range map[string]struct {
		login     place.Header
		status    int
		challenge string
		// want has a character for each request of two downloads: + with the password, and - without it.
		want, message string
	}{
		"public":       {login: deferred, status: 200, want: "--"},
		"hidden":       {login: deferred, status: 404, want: "--", message: "--user NAME"},
		"forbidden":    {login: deferred, status: 403, want: "--", message: "--user NAME"},
		"only NTLM":    {login: deferred, status: 401, challenge: "NTLM", want: "--", message: "NTLM"},
		"Basic":        {login: deferred, status: 401, challenge: `Basic realm="a"`, want: "-++"},
		"Bearer":       {login: deferred, status: 401, challenge: "Bearer", want: "-++"},
		"no challenge": {login: deferred, status: 401, want: "-++"},
		"typed":        {login: place.LoginHeader("bob:sesame"), status: 404, want: "++"},
	} {
		t.Run(name, func(t *testing.T) {
			requests := make(chan string, 10)
			url := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Authorization") == place.LoginHeader("bob:sesame").Value {
					requests <- "+"
					return
				}
				requests <- "-" + r.Header.Get("Authorization")
				w.Header().Set("WWW-Authenticate", tc.challenge)
				w.WriteHeader(tc.status)
			})
			c := newClient(t, nil)
			for _, path := range []string{"/a/f", "/b/f"} {
				req := first(url + path)
				req.Headers = []place.Header{tc.login}
				_, _, err := fetch(t, c, req)
				if (err == nil) != (tc.message == "") || !strings.Contains(fmt.Sprint(err), tc.message) {
					t.Errorf("got the error %v, want %q", err, tc.message)
				}
			}
			got := ""
			for len(requests) > 0 {
				got += <-requests
			}
			if got != tc.want {
				t.Errorf("the requests are %q, want %q", got, tc.want)
			}
		})
	}
}
