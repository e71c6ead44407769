//go:build integration

package uitest

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// newTeamServer returns a node that requires tokens, and root's view of the same node in the
// namespace ml. Each namespace has one download.
func newTeamServer(t *testing.T) (s, ml *server) {
	t.Helper()
	tokens := filepath.Join(t.TempDir(), "tokens")
	check(t, os.WriteFile(tokens, []byte(testToken), 0o600))
	s = newServer(t, "n1", "api-token-file: "+tokens)
	ml = &server{url: s.url, files: filepath.Join(s.files, "ml")}
	_, err := s.CreateNamespace(t.Context(), &pb.Namespace{Name: "ml", Roots: []string{ml.files}, EgressAllow: []string{"127.0.0.1/32"}})
	check(t, err)
	ml.Client, err = client.New(client.Config{Servers: []string{s.url}, Token: testToken, Namespace: "ml"})
	check(t, err)
	s.idle(t, "one", "default.bin")
	ml.idle(t, "one", "model.bin")
	return s, ml
}

// token creates a token that is named after its role.
func (s *server) token(t *testing.T, role string) string {
	t.Helper()
	token, err := s.CreateToken(t.Context(), role, role, 0)
	check(t, err)
	return token.GetSecret()
}

// toggleAccount opens or closes the menu with the namespace and the role.
func (p *tab) toggleAccount() {
	p.t.Helper()
	p.do(evaluate(`document.querySelector('.account').click()`))
}

func (p *tab) signIn(token string) {
	p.t.Helper()
	p.fill("token", token)
	p.press("Sign in")
}

// wantControls compares the names of all links and buttons in an element.
func (p *tab) wantControls(selector string, want ...string) {
	p.t.Helper()
	if got := value[[]string](p, `[...document.querySelectorAll('%s :is(a, button)')].map((e) => e.innerText)`, selector); !slices.Equal(got, want) {
		p.t.Errorf("%s has %q, want %q", selector, got, want)
	}
}

func TestSignInAndSwitchTheNamespace(t *testing.T) {
	t.Parallel()
	s, ml := newTeamServer(t)
	p := visit(t, s, "")
	p.signIn("a-wrong-token-123456")
	p.shows("dialog", "rejected this token")
	p.signIn(testToken)
	p.shows("tbody", "default.bin")
	p.toggleAccount()
	p.shows(".identity", "root")
	if value[bool](p, `localStorage.getItem('godwit-token') !== null`) {
		t.Error("the token was remembered, although the user did not ask for that")
	}

	p.load(`const menu = document.querySelector('[name=namespace]'); menu.value = 'ml'; menu.dispatchEvent(new Event('change'))`)
	p.shows("tbody", "model.bin")
	p.do(chromedp.EmulateViewport(320, 640))
	p.fits()
	p.picture("namespace-320")
	p.press("model.bin")
	p.press("Cancel model.bin")
	p.press("Cancel permanently")
	p.shows(".badge", "Canceled")
	mine := ml.get(t, "one").GetStatus()
	other := s.get(t, "one").GetStatus()
	if mine != pb.Transfer_CANCELED || other != pb.Transfer_IDLE {
		t.Errorf("the transfer of ml is %v, that of default %v", mine, other)
	}
	p.toggleAccount()
	p.pressAndLoad("Sign out")
	p.shows("dialog", "Sign in")
}

func TestRoleDecidesWhatIsOffered(t *testing.T) {
	t.Parallel()
	s, ml := newTeamServer(t)
	ml.holdDeletions(t, "mirror", "a", "b")
	_, err := ml.CreateRemote(t.Context(), &pb.Remote{Name: "box", Url: nowhere})
	check(t, err)
	p := visit(t, s, "?namespace=default")
	p.signIn(ml.token(t, "viewer"))
	p.pressAndLoad("Go to your namespace")
	p.shows("tbody", "model.bin")
	p.toggleAccount()
	p.shows(".identity", "Namespace\nml\nRole\nviewer")
	p.wantControls(".top nav", "Activity", "Remotes", "Cluster")
	p.wantControls("tbody", "mirror", "Review", "model.bin")
	p.toggleAccount()
	p.wantControls(".top >", "godwit", "ml")
	p.press("model.bin")
	p.shows("main", "History")
	p.wantControls("main .buttons")
	p.goTo("#/syncs/mirror")
	p.shows(".approval .files", "b")
	p.wantControls("main .buttons")
	p.press("Remotes")
	p.rowShows("box", nowhere)
	p.wantControls("main")
	p.goTo("#/files")
	p.shows("main", "Your role cannot list files")
	if roots := value[[]string](p, `import('./lib/session.js').then(({ caller }) => caller.roots)`); len(roots) > 0 {
		t.Errorf("a viewer learns the roots %q", roots)
	}

	// A revoked token ends the session. The next token brings its own role.
	check(t, ml.RevokeToken(t.Context(), "viewer"))
	p.goTo("#/transfers/one")
	p.fill("token", ml.token(t, "writer"))
	p.pressAndLoad("Sign in")
	p.shows("main", "History")
	p.wantControls("main .buttons", "Edit", "Start", "Cancel")
	p.press("Files")
	p.shows("#from", "file root")
	p.wantControls("#from .entries", ml.files+"/", "box:")
	p.press("Remotes")
	p.rowShows("box", nowhere)
	p.wantControls("main", "box", "Test")

	// A monitor cannot list transfers, so the page opens another screen.
	p.toggleAccount()
	p.pressAndLoad("Sign out")
	p.signIn(s.token(t, "monitor"))
	p.shows("h1", "Cluster")
	p.wantControls(".top nav", "Cluster")
	p.shows("main", "slots in use")
	p.wantControls("main")
}

func TestOperatorSeesAllNamespaces(t *testing.T) {
	t.Parallel()
	s, ml := newTeamServer(t)
	ml.holdDeletions(t, "mirror", "a", "b")
	p := visit(t, s, "")
	p.signIn(s.token(t, "operator"))
	p.shows(".namespaces", "ml\n2 need attention")
	p.shows(".namespaces", "default\n1 needs attention")
	p.picture("namespaces")
	p.toggleAccount()
	p.shows(".identity", "Signed in as\noperator")
	p.toggleAccount()
	p.do(chromedp.EmulateViewport(320, 640))
	p.fits()
	p.pressAndLoad("ml")
	p.shows("tbody", "model.bin")
	if value[bool](p, `document.querySelector('.namespaces') !== null`) {
		t.Error("the overview is still shown after selecting a namespace")
	}
	p.goTo("#/syncs/mirror")
	p.shows("main", "Configured by\nroot")
}

func TestAnyWrongTokenIsRejected(t *testing.T) {
	t.Parallel()
	s, _ := newTeamServer(t)
	p := visit(t, s, "")
	for _, wrong := range []string{"“" + testToken + "”", "пароль", testToken + "\u200b", "🔑", "a\x1bb"} {
		p.until(`((box) => (box?.click(), box))(document.querySelector('[name=remember]'))`)
		p.signIn(wrong)
		p.shows("dialog", "rejected this token")
		p.load(`location.reload()`)
		p.shows("dialog", "rejected this token")
	}
	p.signIn(" " + testToken + " ")
	p.shows("tbody", "default.bin")
}
