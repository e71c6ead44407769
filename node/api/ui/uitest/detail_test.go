//go:build integration

package uitest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// The history of a transfer names a repeated failure once. A single node is not mentioned.
func TestHistoryOfAFailure(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1, Behavior: webtest.Behavior{Status: 500, StatusTimes: webtest.Always}})
	s := sharedServer(t)
	id := unique("broken")
	wanted := s.transfer(id, origin.URL("/broken"), id)
	wanted.Retries = proto.Int32(1)
	_, err := s.Create(t.Context(), wanted, true)
	check(t, err)
	p := visit(t, s, "#/transfers/"+id)
	p.shows(".timeline", "Failed")
	attempts := s.get(t, id).GetAttemptHistory()
	if len(attempts) != 2 {
		t.Fatalf("the transfer has made the attempts %v, want two", attempts)
	}
	history := p.text(".timeline")
	if strings.Count(history, attempts[0].GetError().GetMessage()) != 1 || !strings.Contains(history, "(2 times)") {
		t.Errorf("after the attempts %v, the history is %q; want their message once, with a count", attempts, history)
	}
	if text := strings.ToLower(p.text("main")); strings.Contains(text, "node") || strings.Contains(text, "n1") {
		t.Errorf("the screen speaks of the only node: %q", text)
	}
}

// One connection of a download stalls near the start while the others fetch later parts. After a pause, the history
// counts those parts too, and not only the bytes before the gap.
func TestHistoryCountsTheBytesAfterAGap(t *testing.T) {
	t.Parallel()
	const gap = 1 << 20
	stall := webtest.Behavior{StallAt: gap, StallTimes: webtest.Always}
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 64 << 20, Behavior: stall})
	s := sharedServer(t)
	id := unique("gap")
	wanted := s.transfer(id, origin.URL("/gap"), id)
	wanted.Connections = 4
	_, err := s.Create(t.Context(), wanted, true)
	check(t, err)
	for state, err := range s.Watch(t.Context(), id) {
		check(t, err)
		// One later part is enough. On a busy machine, the node may give up the other connections after that.
		if state.GetProgress().GetBytesDone() > gap {
			break
		}
	}
	_, err = s.Pause(t.Context(), id)
	check(t, err)
	_, err = s.Resume(t.Context(), id)
	check(t, err)

	p := visit(t, s, "#/transfers/"+id)
	p.shows(".timeline", "Continued")
	resumed := s.get(t, id).GetAttemptHistory()[1]
	stored := resumed.GetOffset() + resumed.GetLaterBytes()
	if resumed.GetOffset() > gap || stored <= gap {
		t.Fatalf("after a pause with a gap at 1 MiB and parts after it, the attempt is %v; want it to count all stored bytes", resumed)
	}
	p.until(`Math.abs(parseFloat(/Continued\s+([\d.]+) MiB/.exec(document.querySelector('.timeline').innerText)?.[1]) - %d / 2 ** 20) < 0.1`, stored)
	_, err = s.Cancel(t.Context(), id, "")
	check(t, err)
}

// A transfer's screen leads from the file to its group and to the task, and follows them to the end.
func TestWhatHappensAfterATransfer(t *testing.T) {
	t.Parallel()
	origin, release := stalling(t)
	origin.Handle("/hook", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s := sharedServer(t)
	id := unique("member")
	group := unique("set")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{
		Id: group, Policy: pb.CompletionGroup_ALL_SUCCEEDED, Webhook: &pb.Webhook{Url: origin.URL("/hook")},
	})
	check(t, err)
	member := s.transfer(id, origin.URL("/member"), id)
	member.CompletionGroup = group
	_, err = s.Create(t.Context(), member, true)
	check(t, err)
	p := visit(t, s, "#/transfers/"+id)
	for _, text := range []string{"This file arrives", "The group " + group + " finishes", "0 of 1 succeeded", "until it is enabled", "/hook\nif all transfers"} {
		p.shows(".steps", text)
	}
	p.until(`document.querySelector('.ranges .c-run') && document.querySelector('.ranges .c-track')`)
	p.pictures("transfer")
	p.keepsNamesWhole(id)

	p.press(group)
	p.press("Enable " + group)
	p.shows(".head", "Running")
	p.until(`((bar) => bar?.position > 0 && bar.position <= 0.5)(document.querySelector('[aria-label="Progress of %s"]'))`, group)
	p.press(id)
	p.shows(".steps", "This file arrives")
	release()
	for _, text := range []string{"This file has arrived", "1 of 1 succeeded", "Status 200 at the first attempt"} {
		p.shows(".steps", text)
	}
	p.until(`document.querySelector('.ranges .c-track') === null`)
}

func TestSyncShowsItsRunsAndItsSettings(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1})
	origin.Handle("/load", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s := sharedServer(t)
	name := unique("nightly")
	s.write(t, name+"/from/out/a")
	_, err := s.CreateRemote(t.Context(), &pb.Remote{Name: name, Url: s.place(name + "/from/").GetUrl()})
	check(t, err)
	s.createSync(t, &pb.Sync{
		Name: name, Every: durationpb.New(6 * time.Hour), Filter: &pb.SyncFilter{Exclude: []string{"*.tmp"}},
		Webhook: &pb.Webhook{Url: origin.URL("/load")}, Notifications: []*pb.Notification{{Channel: "log", Failure: "no luck"}},
	}, &pb.Endpoint{Url: name + ":out/"})
	s.runSync(t, name)
	s.write(t, name+"/from/out/b", name+"/from/out/c", name+"/from/out/d")
	s.runSync(t, name)

	p := visit(t, s, "#/syncs/"+name)
	p.shows(".head", name+":out/")
	p.shows(".head", "Up to date")
	p.shows(".lead", "Every 6 hours")
	p.shows(".rules", "Leaves out *.tmp.")
	for _, text := range []string{"/load", "Status 200", "Notifies log\nOn failure: no luck"} {
		p.shows(".steps", text)
	}
	bars := value[[]float64](p, `[...document.querySelectorAll('.runs .plot rect.c-run')].map((bar) => bar.height.baseVal.value)`)
	if len(bars) != 2 || bars[1] < 2.9*bars[0] || bars[1] > 3.1*bars[0] {
		t.Errorf("runs with 1 and 3 new files have bars of the heights %v", bars)
	}
	const axis = `[...document.querySelectorAll('.runs .plot text')].some((label) => label.textContent.endsWith(%q))`
	p.until(axis, "3 files")
	p.press("Size")
	p.until(axis, " B")
	p.pictures("sync")
}

func TestSilentFeedNeedsAttention(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("feed")
	s.write(t, name+"/from/first")
	s.createSync(t, &pb.Sync{Name: name, Outbox: true, ExpectEvery: durationpb.New(time.Hour)}, s.place(name+"/from/"))
	s.runSync(t, name)
	p := visit(t, s, "#/syncs/"+name)
	p.shows(".rules", "Delivers each version of a file once, and keeps the source.")
	p.shows(".rules", "A new version fails until the earlier copy has been collected.")
	p.shows("main", "Expects a file\nevery 1 h")
	p.until(`/Last arrival\n.* ago/.test(document.querySelector('main').innerText)`)
	p.shows(".head", "Up to date")

	p.do(amend("GetSync", "message.silent = true"))
	p.shows(".head", "No file arrives")
	p.shows("main", "although one is expected every 1 h")
	if head := p.text(".head"); strings.Contains(head, "Up to date") {
		t.Errorf("a silent feed is shown as %q", head)
	}

	p.do(amend("ListSyncs", "message.syncs.forEach((sync) => { sync.silent = true; })"))
	p.goTo("#/activity?search=" + name)
	p.rowShows(name, "Silent · no file has arrived")
}

func TestSchedulesAsSentences(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "")
	for cron, want := range map[string]string{
		"0 2 * * *":         "Every night at 02:00",
		"30 14 * * mon-fri": "Every weekday at 14:30",
		"0 6,18 * * 6,7":    "Every Saturday and Sunday at 06:00 and 18:00",
		"0 12 * * 0-6":      "Every day at 12:00",
		"5 3 1 * *":         "On day 1 of each month at 03:05",
		"*/15 * * * *":      "Every 15 minutes",
		"5 */6 * * *":       "Every 6 hours at :05",
		// No sentence would be true for these.
		"*/7 * * * *":  "Cron */7 * * * *",
		"*/15 * * * 1": "Cron */15 * * * 1",
		"0 3 1 * 1":    "Cron 0 3 1 * 1",
		"0 3 29 2 *":   "Cron 0 3 29 2 *",
	} {
		if got := value[string](p, `import('./lib/schedule.js').then((m) => m.scheduleText({ cron: %q }))`, cron); got != want {
			t.Errorf("%q is shown as %q, want %q", cron, got, want)
		}
	}
	const parts = `{ time: '02:05', weekdays: [1, 2, 3, 4, 5], zone: 'Pacific/Chatham' }`
	got := value[string](p, `import('./lib/schedule.js').then((m) => m.scheduleSentence({ cron: m.cronOf(%s) }))`, parts)
	if want := "Every weekday at 02:05 (Chatham time)"; got != want {
		t.Errorf("%s is shown as %q, want %q", parts, got, want)
	}
}

func TestExplanationNamesNoFlags(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "#/remotes")
	for reason, want := range map[string]string{
		"the speed is limited by the server h; more connections may help (--connections)": "The speed is limited by the server h.",
		"the transfer is running: 1.0 MiB/s over 2 connections, about 5m1s left":          "The transfer is running over 2 connections.",
		"example.com does not respond.":                                                   "example.com does not respond.",
	} {
		if got := value[string](p, `import('./lib/advice.js').then(({ asSentence }) => asSentence(%q))`, reason); got != want {
			t.Errorf("the reason %q is shown as %q, want %q", reason, got, want)
		}
	}
}

func TestCanceledTransferClaimsNoStoredBytes(t *testing.T) {
	t.Parallel()
	origin, release := stalling(t)
	defer release()
	s := sharedServer(t)
	id := unique("unwanted")
	s.download(t, id, origin.URL("/unwanted"), id)
	p := visit(t, s, "#/transfers/"+id)
	p.shows("main .note", "Stored")
	p.press("Cancel " + id)
	p.press("Cancel permanently")
	p.shows("main .note", "Canceled at")
}
