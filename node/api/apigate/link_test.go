package apigate

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"godwit/node/api/auth"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/storagetest"
)

// download opens a link until its context ends, and sends the status.
func download(t *testing.T, g Guard, link SignedLink) <-chan int {
	status := make(chan int, 1)
	go func() {
		w := httptest.NewRecorder()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		g.ServeLink(w, r, link, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
		status <- w.Code
	}()
	return status
}

func TestLinkEndsWithItsCredential(t *testing.T) {
	ml := auth.Scope{Namespace: "ml"}
	for name, c := range map[string]struct {
		root bool
		end  func(t *testing.T, first, second Guard) error
	}{
		"revoked": {end: func(t *testing.T, first, _ Guard) error { return first.Teams.RevokeToken(t.Context(), ml, "ci") }},
		"created again": {end: func(t *testing.T, first, _ Guard) error {
			first.Teams.RevokeToken(t.Context(), ml, "ci")
			_, err := first.Teams.CreateToken(t.Context(), "ml", "root", &pb.CreateTokenRequest{Name: "ci", Role: "writer"})
			return err
		}},
		"namespace removed": {root: true, end: func(t *testing.T, first, _ Guard) error {
			return first.Teams.DeleteNamespace(t.Context(), "ml")
		}},
		"root token replaced": {root: true, end: func(_ *testing.T, _, second Guard) error {
			return second.Tokens.Replace([]byte("the next token of the test"))
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := storagetest.NewMemory()
			first := newGuard(t, store)
			second := newGuard(t, store)
			if _, err := first.Teams.CreateNamespace(t.Context(), &pb.Namespace{Name: "ml"}); err != nil {
				t.Fatal(err)
			}
			token, err := first.Teams.CreateToken(t.Context(), "ml", "root", &pb.CreateTokenRequest{Name: "ci", Role: "writer"})
			if err != nil {
				t.Fatal(err)
			}
			secret := token.GetSecret()
			if c.root {
				secret = "the token of the test"
			}
			who, _ := first.identify(t.Context(), secret)
			signer := Access{Identity: who, Namespace: "ml"}.Signer()
			link := SignedLink{Namespace: "ml", MadeWith: func(g auth.Grant) bool { return g == signer }}
			time.Sleep(time.Second) // the second node is not told about changes
			open := download(t, second, link)
			time.Sleep(time.Minute - time.Second)
			if len(open) > 0 {
				t.Fatalf("%s: the download has ended early, with %d", name, <-open)
			}
			if err := c.end(t, first, second); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Second)
			if len(open) == 0 {
				t.Fatalf("%s: the download continues", name)
			}
			if status := <-download(t, second, link); status != http.StatusForbidden {
				t.Errorf("%s: a new request gets %d", name, status)
			}
		})
	}
}
