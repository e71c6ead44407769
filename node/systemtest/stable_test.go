//go:build integration || race

package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/internal/speedtest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// freshMove is a move of the file out/a from a server. In virtual time, the file times of SFTP and FTP servers are
// decades ahead of the node's clock.
type freshMove struct {
	old, grows, renames, marked bool
	stableFor                   *durationpb.Duration
	waits                       bool
}

func (c freshMove) check(t *testing.T, scheme string, single bool) {
	remote := newAbsentPlace(t, scheme)
	remote.comeBack()
	n := startLongRetryNode(t)
	remote.introduce(n.Client)
	source := filepath.Join(remote.folder, "out", "a")
	write := func(path, text string, age time.Duration) {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		serverTime := time.Now()
		if info, err := os.Stat(path); err == nil && scheme != "webdav" {
			serverTime = info.ModTime()
		}
		if err := os.Chtimes(path, time.Time{}, serverTime.Add(-age)); err != nil {
			t.Fatal(err)
		}
	}
	if c.old {
		write(source, "1", 2*time.Minute)
	} else {
		write(source, "1", 0)
	}
	from := proto.CloneOf(remote.end)
	from.Url += "out/"
	to := &pb.Endpoint{Url: "file://" + n.root + "/in/"}
	result := filepath.Join(n.root, "in", "a")
	if c.renames {
		to = proto.CloneOf(remote.end)
		to.Url += "in/"
		result = filepath.Join(remote.folder, "in", "a")
	}
	if single {
		from.Url += "a"
		to.Url += "a"
		n.start(&pb.Transfer{Id: "a", Source: from, Destination: to, RemoveSource: true, StableFor: c.stableFor})
	} else {
		want := &pb.Sync{Name: "s", Template: &pb.Transfer{Source: from, Destination: to}, RemoveSource: true, StableFor: c.stableFor}
		if c.marked {
			write(source+".done", "", 0)
			want.DoneFile = "{name}.done"
		}
		if _, err := n.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: want, Run: true}); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(when string, moved bool) {
		t.Helper()
		_, left := os.Stat(source)
		_, arrived := os.Stat(result)
		if (left != nil) != moved || (arrived == nil) != moved {
			t.Fatalf("%s: source: %v, copy: %v; want moved: %t", when, left, arrived, moved)
		}
	}

	time.Sleep(40 * time.Second)
	expect("before a minute has passed", !c.waits)
	if m, _ := n.Get(t.Context(), "a"); single && strings.Contains(m.GetWaitReason(), "--stable-for") != c.waits {
		t.Errorf("the wait reason is %q", m.GetWaitReason())
	}
	if c.grows {
		write(source, "12", 0)
	}
	time.Sleep(40 * time.Second)
	expect("after a minute", !c.grows)
	if m, _ := n.Get(t.Context(), "a"); single && (m.GetError().GetCode() == "source.changed") != c.grows {
		t.Errorf("the transfer is %v", m)
	}
}

func TestMoveFromAServerWaitsForFreshFiles(t *testing.T) {
	speedtest.Slow(t)
	for name, c := range map[string]freshMove{
		"fresh":             {waits: true},
		"growing":           {grows: true, waits: true},
		"old with a period": {old: true, stableFor: durationpb.New(time.Minute), waits: true},

		"old":       {old: true},
		"renamed":   {renames: true},
		"marked":    {marked: true},
		"no period": {stableFor: durationpb.New(0)},
	} {
		for _, scheme := range []string{"sftp", "ftp", "webdav"} {
			t.Run(name+" "+scheme+" sync", func(t *testing.T) {
				nodetest.InVirtualTime(t, func(t *testing.T) { c.check(t, scheme, false) })
			})
			if !c.marked {
				t.Run(name+" "+scheme+" transfer", func(t *testing.T) {
					nodetest.InVirtualTime(t, func(t *testing.T) { c.check(t, scheme, true) })
				})
			}
		}
	}
}
