//go:build integration

package chaos

import (
	"testing"

	"godwit/internal/speedtest"
)

func TestSlotsLimitOnlyTheirCommand(t *testing.T) {
	const queue = "godwit get --detach --slots 1 $URL/first $URL/second"
	const other = "godwit get --detach $URL/other1 $URL/other2"
	for name, script := range map[string]string{"queue first": queue + "; " + other, "queue last": other + "; " + queue} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			l.run(script)
			for range 2 { // the second time after a crash
				l.awaitHeld("other1")
				l.awaitHeld("other2")
				held := func() int64 { return l.file("first").holding.Load() + l.file("second").holding.Load() }
				l.until("the queue runs", func() bool { return held() > 0 })
				l.run("rm -f free; godwit get $URL/free")
				if n := held(); n != 1 {
					t.Errorf("%d downloads of the queue run, want 1", n)
				}
				l.crash()
				l.until("no request is left", func() bool { return held() == 0 })
				l.run("godwit background --detach")
			}
			l.release()
			l.awaitQuiet()
			l.has("first", "second")
		})
	}
}

func TestLowPriorityOfAnotherCommand(t *testing.T) {
	speedtest.Program(t, "nice")
	l := newLaptop(t)
	own := l.run("nice")
	if own != "0\n" {
		t.Skip("the test has a low priority itself")
	}
	l.run("nice godwit get --detach --then true $URL/held")
	l.run("godwit get --detach --then 'nice >priority' $URL/free3")
	l.release()
	l.awaitQuiet()
	l.reads("priority", own)
}
