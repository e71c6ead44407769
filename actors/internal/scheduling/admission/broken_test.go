package admission

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/transfer/errcode"
)

func TestFileIsBrokenOnlyIfOthersArrive(t *testing.T) {
	page := errcode.Errorf(errcode.WebPage, "a page")
	unknown := errcode.Errorf(errcode.DNS, "unknown")
	status := func(n int) *errcode.Error { return &errcode.Error{Code: errcode.StatusRetry, Status: n} }
	// Each word is an attempt at a file, which fails unless it has a plus sign. The file z is on a host of its own.
	// A dot is a minute.
	for name, c := range map[string]struct {
		err              *errcode.Error
		attempts, broken string
	}{
		"a dead link":                 {page, "+a x +b x x", "x"},
		"a dead section":              {status(500), "x y +a x y x y", "x y"},
		"the last link":               {page, "+a +b x x x", "x"},
		"a dead domain":               {unknown, "z +a z z . z", "z"},
		"one URL with 502":            {status(502), "x +a x x", "x"},
		"not yet recurring":           {page, "x +a x", ""},
		"alone":                       {status(500), "x x x . x", ""},
		"a portal in the middle":      {page, "+a +b +c x y x y x y . x y", ""},
		"a portal after a pause":      {page, "+a +b . x x x x", ""},
		"a portal that returns":       {page, "x y w x y w x y w +x +a y w y w y w", ""},
		"a VPN that connects late":    {unknown, "z +a z z z z", ""},
		"a VPN that drops at the end": {unknown, "+a +b x x x . x", ""},
		"a server that fails at last": {status(502), "+a +b x x x . x", ""},
		"only another host delivers":  {status(500), "+a . x +z x x . x", ""},
		"a busy server":               {status(503), "x +a x +b x x", ""},
		"a broken connection":         {errcode.Errorf(errcode.Reset, "reset"), "x +a x +b x x", ""},
	} {
		all := newLists()
		now := at(0)
		var broken []string
		for word := range strings.FieldsSeq(c.attempts) {
			if word == "." {
				now = now.Add(time.Minute)
				continue
			}
			id, delivered := strings.CutPrefix(word, "+")
			msg := &Attempted{ID: id, Host: "h", Listed: true, Began: now.Add(time.Millisecond), Delivered: delivered}
			if id == "z" {
				msg.Host = "other"
			}
			if !delivered {
				msg.Err = c.err
			}
			now = now.Add(10 * time.Millisecond)
			if isBroken, _ := all.attempted(msg, now); isBroken {
				broken = append(broken, id)
			}
		}
		if !slices.Equal(broken, strings.Fields(c.broken)) {
			t.Errorf("%s: the files %q are broken, want %q", name, broken, c.broken)
		}
	}
}

func TestWitnessIsRarelyRepeated(t *testing.T) {
	for failedHost, want := range map[string][2]int{"": {10, 25}, "destination": {0, 0}} {
		all := newLists()
		refuse := func(context.Context) bool { return false }
		all.attempted(&Attempted{ID: "a", Host: "h", Listed: true, Delivered: true, Recheck: refuse}, at(0))
		repeats := 0
		for away := time.Minute; away < 14*24*time.Hour; away += time.Minute {
			now := at(0).Add(away)
			failure := &Attempted{ID: "x", Host: "h", FailedHost: failedHost, Listed: true, Began: now, Err: errcode.Errorf(errcode.WebPage, "a page")}
			if _, witness := all.attempted(failure, now); witness != nil {
				repeats++
			}
		}
		if repeats < want[0] || repeats > want[1] {
			t.Errorf("after failures at %q, the witness was repeated %d times, want %d to %d", failedHost, repeats, want[0], want[1])
		}
	}
}
