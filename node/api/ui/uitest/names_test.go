//go:build integration

package uitest

import (
	"net/url"
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestOrdinaryNamesAreShownAsWritten(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	prefix := unique("written")
	const wales = "🏴\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073\U000e007f"
	names := map[string]string{
		"عکس\u200cها": "عکس\u200cها", "👩\u200d💻": "👩\u200d💻", wales: wales,
		"photo\u202egpj.exe": `photo\u202egpj.exe`, "a\U000e0067": `a\U000e0067`,
	}
	for name := range names {
		s.idle(t, unique("name"), prefix+name)
	}
	p := visit(t, s, "#/transfers?search="+prefix)
	for _, shown := range names {
		p.until(`document.querySelector('tbody')?.innerText.includes(decodeURIComponent(%q))`, url.PathEscape(prefix+shown))
	}
}

func TestLabelsAreLinksAndCanBeSearched(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	customer := unique("c")
	labeled := unique("labeled")
	other := unique("other")
	group := unique("group")
	label := "customer=" + customer
	transfer := s.transfer(labeled, nowhere+labeled, labeled)
	transfer.Labels = map[string]string{"customer": customer}
	_, err := s.Create(t.Context(), transfer, false)
	check(t, err)
	_, err = s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: group, Labels: transfer.GetLabels()})
	check(t, err)
	s.idle(t, other, label+"/"+other) // a path may look like a label

	const listed = `[...document.querySelectorAll('tbody th > a')].map((e) => e.innerText).sort().join() === %q`
	p := visit(t, s, "#/transfers/"+labeled)
	p.press(label)
	p.until(listed, labeled)
	p.goTo("#/sets/" + group)
	p.press(label)
	p.until(listed, group)
	p.goTo("#/activity?search=" + label)
	p.until(listed, group+","+labeled+","+other)
	p.press("All transfers with this label")
	p.until(listed, labeled)
	p.goTo("#/activity?search=" + url.QueryEscape("?!"+label+",&="))
	p.shows("main", "Nothing matches")
}

func TestBytesInFlight(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "")
	const done = `import('./transfers/describe.js').then(({ done }) => done({
		status: %q, direction: 'DOWNLOAD', destination: { url: %q }, progress: { bytesDone: '0', bytesInFlight: '7' },
	}))`
	for _, destination := range []string{"s3://bucket/key", "file:///files/name"} {
		for status, want := range map[string]int{"RUNNING": 7, "PAUSED": 0} {
			if got := value[int](p, done, status, destination); got != want {
				t.Errorf("%s to %s: the page counts %d bytes, want %d", status, destination, got, want)
			}
		}
	}
}
