//go:build integration

package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend/sftp/sftptest"
)

// TestStoppedFeedRepeatsNothing_Long stops a feed through OpenSSH again and again, while a recipient takes each copy as soon
// as it appears. The backup of the state that is restored halfway must know the deliveries too.
func TestStoppedFeedRepeatsNothing_Long(t *testing.T) {
	speedtest.Long(t)
	speedtest.Program(t, "sshd")
	for _, direction := range []string{"download", "upload"} {
		t.Run(direction, func(t *testing.T) { stopFeed(newLaptop(t), direction == "upload") })
	}
}

func stopFeed(l *laptop, uploads bool) {
	const files, stops = 2000, 20
	sshd, err := sftptest.StartOpenSSH(l.t.TempDir())
	l.check(err)
	defer sshd.Close()
	l.writeText("key", sshd.Key)
	l.run(fmt.Sprintf("chmod 600 key; mkdir out in; godwit remote create partner sftp://%s@%s%s/ --secret-file key --host-key %s",
		sshd.User, sshd.Addr, l.home, sshd.HostKey))
	content := func(name string) string { return strings.Repeat(name, 1000) }
	for i := range files {
		name := fmt.Sprintf("%04d.csv", i)
		l.writeText("out/"+name, content(name))
	}
	feed := "exec godwit sync partner:out/ in/ --outbox"
	if uploads {
		feed = "exec godwit sync out/ partner:in/ --outbox"
	}

	taken := map[string]int{}
	collect := func() {
		copies, err := filepath.Glob(l.path("in/*.csv"))
		l.check(err)
		for _, path := range copies {
			name := filepath.Base(path)
			l.check(os.Rename(path, l.path("taken")))
			l.reads("taken", content(name))
			taken[name]++
		}
	}
	for stop := range stops {
		// The limit keeps the feed from ending before its last stop.
		p := l.start(feed + " --limit-rate 800K")
		next := len(taken) + 20
		l.until("more files have arrived", func() bool {
			collect()
			return len(taken) >= next
		})
		l.check(p.Signal(syscall.SIGTERM))
		if r := wait(l.t, p); r.code == 0 {
			l.t.Fatalf("the feed has ended before stop %d: %s", stop+1, r.stderr)
		}
		collect()
		if stop == stops/2 {
			l.run("godwit state export backup.tar --data-dir " + l.data)
			l.check(os.RemoveAll(filepath.Join(l.data, "state")))
			l.run("godwit state import backup.tar --data-dir " + l.data)
		}
	}
	l.t.Logf("%d files have arrived before the last stop", len(taken))
	l.run(feed)
	collect()
	for name, times := range taken {
		if times != 1 {
			l.t.Errorf("%s has arrived %d times, want once", name, times)
		}
	}
	if len(taken) != files {
		l.t.Errorf("%d files have arrived, want %d", len(taken), files)
	}
}
