//go:build integration

package uitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	pb "godwit/protos/godwit/v1"
)

// amend changes the responses of a method with a script, for states that take minutes to reach.
func amend(method, script string) step {
	return evaluate(`window.fetch = new Proxy(fetch, { apply: async (real, self, [url, init]) => {
		const response = await real(url, init);
		if (!url.pathname.endsWith(%q)) return response;
		const message = await response.json();
		%s;
		return Response.json(message);
	} })`, method, script)
}

func TestFindSyncsAndThoseThatNeedAttention(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	const unnamed = "sync-0123456789abcdef"
	for name, files := range map[string][]string{"broken": {"403-a", "good"}, "late": {"good"}, unnamed: {"good"}} {
		s.createSync(t, &pb.Sync{Name: name}, folderServer(t, nil, files...))
		s.runSync(t, name)
	}
	const listed = `[...document.querySelectorAll('tbody th > a')].map((e) => e.innerText).sort().join() === %q`
	p := visit(t, s, "#/syncs")
	p.until(listed, "broken,late,"+unnamed)
	p.fill("kind", "One-off syncs")
	p.until(listed, unnamed)
	p.fill("kind", "All kinds")
	p.until(listed, "broken,late,"+unnamed)
	p.fill("search", "LATE/to")
	p.until(listed, "late")

	p.goTo("#/syncs?show=attention")
	p.until(listed, "broken")
	p.do(amend("ListSyncs", `Object.assign(message.syncs.find((sync) => sync.name === 'late'),
		{ overdue: true, attention: { code: 'sync.overdue', message: 'two runs were due' } })`))
	p.press("Activity")
	p.press("Attention 2")
	p.until(listed, "broken,late")
	p.rowShows("broken", "Incomplete")
	p.rowShows("late", "overdue")
}

func TestImpairmentOfANode(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "")
	p.do(amend("ListNodes", "message.nodes[0].impairment = 'no-store'; message.nodes[0].cause = 'the disk is gone'"))
	p.press("Not ready")
	p.shows(nodeCard("n1"), "Impaired")
	p.shows(nodeCard("n1"), "cannot use the state store.\nthe disk is gone")
}

func TestDeadNodeThatIsNotAMember(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "")
	p.do(amend("ListNodes", "message.deadNodes = [{ name: 'n2', state: 'DEAD', shards: 0, warnings: [], stateTime: '2026-01-01T00:00:00Z' }]"))
	p.press("1 of 2 nodes")
	p.shows(nodeCard("n2"), "Down")
}

func TestProgressOfAPlainPUT(t *testing.T) {
	t.Parallel()
	const size = 32 << 20
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut {
			http.NotFound(w, r)
			return
		}
		_, _ = io.CopyN(io.Discard, r.Body, size/4)
		<-t.Context().Done()
	}))
	t.Cleanup(origin.Close)
	s := newServer(t, "n1") // the upload must not outlive its server, whose port another test may get
	id := unique("put")
	s.write(t, id)
	check(t, os.Truncate(filepath.Join(s.files, id), size))
	_, err := s.Create(t.Context(), &pb.Transfer{
		Id: id, Direction: pb.Transfer_UPLOAD, Method: http.MethodPut, Source: s.place(id), Destination: &pb.Endpoint{Url: origin.URL + "/" + id},
	}, true)
	check(t, err)
	p := visit(t, s, "#/transfers?search="+id)
	p.until(`document.querySelector('tbody progress')?.position >= 0.2`)
	p.press(id)
	p.until(`parseInt(document.querySelector('.figures dd')?.innerText) >= 20`)
}
