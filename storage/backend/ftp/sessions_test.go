package ftp

import (
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/network"
)

func TestSessionsAreActiveUntilShortlyAfterTheLastEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(network.Config{})
		expect := func(when string, want bool) {
			t.Helper()
			if got := c.quirksOf(account{}).sessions.active(); got != want {
				t.Errorf("%s: active = %v", when, got)
			}
		}
		expect("before a login", false)
		endFirst := c.quirksOf(account{}).sessions.begin()
		endSecond := c.quirksOf(account{}).sessions.begin()
		endFirst()
		endFirst()
		time.Sleep(2 * quirksLifetime)
		expect("with a long connection", true)
		endSecond()
		expect("just after its end", true)
		time.Sleep(sessionLinger)
		expect("later", false)
	})
}
