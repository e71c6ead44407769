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

func TestSearchForALabelInEachSection(t *testing.T) {
	t.Parallel()
	origin := groupOrigin(t)
	s := newServer(t, "n1")
	red := map[string]string{"team": "red"}
	for id, labels := range map[string]map[string]string{"done": red, "missing": red, "blue": {"team": "blue"}, "plain": nil} {
		transfer := s.transfer(id, origin+"/"+id, id)
		transfer.Labels = labels
		_, err := s.Create(t.Context(), transfer, true)
		check(t, err)
	}
	_, err := s.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: &pb.Sync{
		Name: "mirror", Cron: "0 3 29 2 *", Template: &pb.Transfer{Source: &pb.Endpoint{Url: nowhere}, Destination: s.place("mirror/"), Labels: red},
	}})
	check(t, err)
	p := visit(t, s, "")
	for _, c := range []struct{ query, want string }{
		{"search=team=red", "done,mirror,missing"},
		{"search=team=red&section=ended", "done"},
		{"search=team=red&section=attention", "missing"},
		{"search=team=red&kind=transfers", "done,missing"},
		{"search=team=", "blue,done,mirror,missing"},
	} {
		p.goTo("#/activity?" + c.query)
		p.until(`[...document.querySelectorAll('tbody th > a')].map((e) => e.innerText).sort().join() === %q`, c.want)
	}
}

func TestCopiesAndSyncsAreTitledAsWritten(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	top := unique("titled")
	const folder, file = "عکس\u200cها", "👩\u200d💻 نامه\u200cها.txt"
	s.write(t, top+"/"+folder+"/"+file)
	from := s.files + "/" + top + "/" + folder + "/"
	const titled = `document.querySelector('h1')?.innerText.includes(decodeURIComponent(%q))`
	p := visit(t, s, "#/files"+s.between(top+"/"+folder, top+"/copied"))
	p.until(`((box) => (box?.click(), box))(document.querySelector('#from tbody [type=checkbox]'))`)
	p.press("Copy …")
	p.press("Copy now")
	p.until(titled, url.PathEscape("Copy of "+file))

	p.press("New")
	p.fill("urls", from)
	p.fill("destination", s.files+"/"+top+"/synced")
	p.press("Sync")
	p.fill("name", "my photos")
	p.press("Dry run")
	p.blames("name", "without spaces")
	p.fill("name", "")
	p.dryRun()
	p.press("Sync now")
	name := p.shownSync(s).GetName()
	p.until(titled, url.PathEscape(folder))
	p.shows("main", "ID\n"+name)
}

func TestFolderOfAPlace(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "")
	for place, want := range map[string]string{
		"/logs/t 12:30.log": "/logs/", "/12:30/a": "/12:30/", "box:t 12:30.log": "box:", "box:12:30": "box:", "box:a:b/c:d": "box:a:b/",
		"s3://bucket/a:b": "s3://bucket/", "ftp://host:21/a:b": "ftp://host:21/", "ftp://host:21": "ftp://", "/logs/": "/logs/", "": "",
	} {
		if got := value[string](p, `import('./lib/places.js').then(({ folderOf }) => folderOf(%q))`, place); got != want {
			t.Errorf("the folder of %q is %q, want %q", place, got, want)
		}
	}
}
