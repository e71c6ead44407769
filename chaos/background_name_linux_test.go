//go:build integration

package chaos

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "godwit/protos/godwit/v1"
)

// The moods of the server of [laptop.withNamingServer].
const (
	answering = "answering"
	silent    = "silent"
	busy      = "busy"
	cutOff    = "cut off"
	portal    = "portal"
	// stalling sends the name, but not the content.
	stalling = "stalling"
)

const getNameless = `godwit get "$SITE/download?id=1" to/`

// withNamingServer starts a server at $SITE that calls every file report.bin. The content is the value of id.
func (l *laptop) withNamingServer(first string) (setMood func(string)) {
	var mood atomic.Value
	mood.Store(first)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for tick := time.Tick(20 * time.Millisecond); r.Context().Err() == nil; <-tick {
			if now := mood.Load(); now != silent && (now != stalling || r.Method == http.MethodHead) {
				break
			}
		}
		now := mood.Load()
		id := r.URL.Query().Get("id")
		switch {
		case now == busy:
			w.WriteHeader(http.StatusServiceUnavailable)
		case now == cutOff:
			panic(http.ErrAbortHandler)
		case r.URL.Path == "/login.html":
			w.Write([]byte("<!DOCTYPE html><html><body>Welcome</body></html>"))
		case now == portal:
			http.Redirect(w, r, "/login.html", http.StatusFound)
		case id == "moved":
			http.Redirect(w, r, "/files/moved.bin", http.StatusFound)
		case id == "":
			w.Write([]byte("moved"))
		default:
			w.Header().Set("Content-Disposition", `attachment; filename="report.bin"`)
			w.Header().Set("ETag", `"`+id+`"`)
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader(id))
		}
	}))
	l.t.Cleanup(func() {
		mood.Store(answering)
		server.Close()
	})
	l.env = append(l.env, "SITE="+server.URL)
	return func(next string) { mood.Store(next) }
}

// detach runs a command with --detach, and returns the id that it prints.
func (l *laptop) detach(command string) string {
	l.t.Helper()
	return strings.TrimSpace(l.run(command + " --detach 2>/dev/null"))
}

func (l *laptop) hasOnly(name, content string) {
	l.t.Helper()
	l.reads("to/"+name, content)
	if found, err := os.ReadDir(l.path("to")); len(found) != 1 {
		l.t.Errorf("the folder has %v (%v)", found, err)
	}
}

func TestDetachedDownloadIsNamedLater(t *testing.T) {
	for _, mood := range []string{silent, busy, cutOff, portal, stalling} {
		t.Run(mood, func(t *testing.T) {
			l := newLaptop(t)
			setMood := l.withNamingServer(mood)
			const command = getNameless + " --then 'cat >>ended'"
			id := l.detach(command)
			l.crash()
			if mood == stalling { // the first command has got the name, and the second does not
				setMood(silent)
			}
			if again := l.detach(command); again != id {
				t.Errorf("the repeated command has printed %s, want %s", again, id)
			}
			l.run("godwit status")
			setMood(answering)
			l.says(l.run(getNameless+" --retry-for 1h -o json"), id, "to/report.bin")
			l.says(l.run("godwit transfer watch "+id), "report.bin")
			l.awaitQuiet()
			l.says(l.run("cat ended"), "COMPLETED", "to/report.bin")
			l.says(l.run(getNameless), "unchanged on the server")

			setMood(silent)
			id = l.detach(getNameless)
			setMood(answering)
			l.awaitQuiet()
			l.wantStatus(id, pb.Transfer_COMPLETED)
			l.hasOnly("report.bin", "1")
		})
	}
}

func TestLateNameHasTheOutcomeOfAnEarlyOne(t *testing.T) {
	const foreign, otherURL = "mkdir to; printf old >to/report.bin", `godwit get "$SITE/download?id=2" to/`
	for name, c := range map[string]struct{ before, command, code, file, content string }{
		"a redirect":             {":", `godwit get "$SITE/download?id=moved" to/`, "", "moved.bin", "moved"},
		"no name":                {":", `godwit get "$SITE/download?x" to/`, "", "download", "moved"},
		"a file":                 {foreign, getNameless, "dest.exists", "report.bin", "old"},
		"skip a file":            {foreign, getNameless + " --if-exists skip", "", "report.bin", "old"},
		"another URL":            {otherURL, getNameless, "name.collision", "report.bin", "2"},
		"skip another URL":       {otherURL, getNameless + " --if-exists skip", "name.collision", "report.bin", "2"},
		"the same URL":           {getNameless, getNameless, "", "report.bin", "1"},
		"overwrite the same URL": {getNameless, getNameless + " --if-exists overwrite", "", "report.bin", "1"},
		"overwrite another URL":  {otherURL, getNameless + " --if-exists overwrite", "", "report.bin", "1"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			setMood := l.withNamingServer(answering)
			l.run(c.before)
			setMood(silent)
			id := l.detach(c.command)
			setMood(answering)
			l.awaitQuiet()
			if got := l.transfer(id); got.GetError().GetCode() != c.code || (c.code == "") != (got.GetStatus() == pb.Transfer_COMPLETED) {
				t.Errorf("want the error %q: %v", c.code, got)
			}
			if c.code == "" {
				l.run(c.command)
			} else {
				l.says(l.run("! "+c.command), c.code)
			}
			l.hasOnly(c.file, c.content)
		})
	}
}

func TestTwoLateNamesCollide(t *testing.T) {
	l := newLaptop(t)
	setMood := l.withNamingServer(silent)
	first := l.detach(getNameless + " --if-exists skip")
	second := l.detach(`godwit get "$SITE/download?id=2" to/ --if-exists skip`)
	setMood(answering)
	l.awaitQuiet()
	if codes := l.transfer(first).GetError().GetCode() + l.transfer(second).GetError().GetCode(); codes != "name.collision" {
		t.Errorf("the errors are %q, want one collision", codes)
	}
}

func TestWaitingCommandDoesNotGuessTheName(t *testing.T) {
	l := newLaptop(t)
	setMood := l.withNamingServer(cutOff)
	p := l.start(getNameless)
	l.until("the transfer exists", func() bool { return strings.Contains(l.run("godwit transfer ls -o json"), "to/download") })
	setMood(answering)
	if r := wait(t, p); r.code != 0 {
		t.Errorf("exit code %d: %s", r.code, r.stderr)
	}
	l.hasOnly("report.bin", "1")
}

func TestDetachedListIsNamedLater(t *testing.T) {
	const writeList = `printf '%s\n' "$SITE/download?id=1" "$SITE/download?id=2" >list; `
	for name, c := range map[string]struct{ mood, command string }{
		"a silent server": {silent, writeList + "godwit get -i list to/"},
		"a busy server":   {busy, writeList + "godwit get -i list to/"},
		"arguments":       {cutOff, `godwit get "$SITE/download?id=1" "$SITE/download?id=2" to/`},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			setMood := l.withNamingServer(c.mood)
			first := l.detach(c.command)
			if again := l.detach(c.command); again != first {
				t.Errorf("the repeated command printed %s, want %s", again, first)
			}
			setMood(answering)
			l.awaitQuiet()
			if got := l.run("cat to/report.bin to/report-*.bin"); got != "12" && got != "21" {
				t.Errorf("the files have %q, want one for each URL", got)
			}
		})
	}
}

func TestDetachedListThatOverwritesOrSkipsNeedsItsNames(t *testing.T) {
	l := newLaptop(t)
	l.withNamingServer(cutOff)
	for _, policy := range []string{"overwrite", "skip"} {
		l.says(l.run(`echo "$SITE/download?id=1" >list; ! godwit get -i list to/ --retries 0 --detach --if-exists `+policy), "specify the names")
	}
}

func TestChosenIDIsNamedLater(t *testing.T) {
	l := newLaptop(t)
	setMood := l.withNamingServer(busy)
	const command = getNameless + " --id report"
	l.detach(command)
	l.detach(command)
	setMood(answering)
	l.awaitQuiet()
	l.wantStatus("report", pb.Transfer_COMPLETED)
	l.run(command)
	setMood(silent)
	l.detach(command)
	l.hasOnly("report.bin", "1")
}
