package admission

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/transfer/errcode"
)

func TestBrokenFileDetectionRequiresHealthyHost(t *testing.T) {
	// Each word is an attempt at a file, which fails unless it has a plus sign. The file z is on a host of its own.
	// A dot is ten seconds. Canary requests pass after "up", which is the default, and fail after "down".
	const page = 200 // a web page instead of the file
	rounds := func(n int, round string) string { return strings.Repeat(" . "+round+" ", n) }
	for name, c := range map[string]struct {
		status           int
		noCanary         bool
		attempts, broken string
	}{
		"a broken link":              {500, true, "+a x" + rounds(7, "+a x"), "x"},
		"the last link":              {502, false, "+a +b" + rounds(7, "x"), "x"},
		"a broken section":           {500, false, "x y +a" + rounds(7, "x y"), "x y"},
		"a dead domain":              {502, false, "z +a" + rounds(7, "z"), "z"},
		"a repeated list":            {500, false, rounds(7, "x"), "x"},
		"one hiccup of another file": {500, false, "+a" + rounds(7, "x b +b"), "x"},
		"after an outage":            {502, false, "+a down" + rounds(9, "x y") + "up +y" + rounds(7, "x"), "x"},
		"the last upload":            {500, true, "+a +b x" + rounds(7, "x"), "x"},
		"two of ten uploads":         {500, true, "+a +b x y +c +d +e +f +g +h" + rounds(7, "x y"), "x y"},
		"a page":                     {page, false, "+a x +b x +c x", "x"},
		"a page at the last link":    {page, false, "+a x . x x . x x", "x"},
		"a parked domain":            {page, false, "z +a z +b z . . . +c z", "z"},

		"a page for one moment":           {page, false, "+a x +b x +x", ""},
		"a portal":                        {page, false, "+a +b down" + rounds(20, "x y"), ""},
		"a portal from the start":         {page, false, "down" + rounds(20, "x y"), ""},
		"a page on more and more links":   {page, false, "+a x +b y +c x y down" + rounds(20, "x y"), ""},
		"a page while a VPN connects":     {page, false, "z +a z +b z . . +c z +z", ""},
		"a page on one of two hosts":      {page, false, "+a down" + rounds(20, "+z x"), ""},
		"within the grace period":         {500, false, "+a x +a x +a x +a x +a x +a x", ""},
		"too few strikes":                 {500, false, "+a x . . . . . . . +a x +a x +a x", ""},
		"nothing delivered":               {500, false, "down" + rounds(20, "x"), ""},
		"a sudden outage":                 {500, false, "+a +b down" + rounds(20, "x y"), ""},
		"a gradual outage":                {502, false, "+a x +b y +c x +d y x +e down" + rounds(20, "x y"), ""},
		"files recover":                   {502, false, "+a" + rounds(20, "x y . x y . x +y"), ""},
		"a flapping host":                 {502, false, "+a" + rounds(20, "up x . x . down x . x . x"), ""},
		"a gradual recovery":              {502, false, "+a down" + rounds(9, "v w x y") + "up +v w x y . w x y . +w x y . x y . +x y . y", ""},
		"only another host delivers":      {500, false, "+a down" + rounds(20, "+z x"), ""},
		"uploads fail after a pause":      {500, true, "+a +b" + rounds(20, "x"), ""},
		"uploads fail gradually":          {500, true, "+a +b +c +d +e +f x +g +h y" + rounds(20, "x y"), ""},
		"half of the uploads fail":        {500, true, "+a x +b y +c" + rounds(20, "x y"), ""},
		"a gateway fails at the last one": {502, true, "+a +b x" + rounds(20, "x"), ""},
	} {
		ls := newLists()
		now := at(0)
		up := true
		var broken []string
		for word := range strings.FieldsSeq(c.attempts) {
			switch word {
			case ".":
				now = now.Add(10 * time.Second)
				continue
			case "up", "down":
				up = word == "up"
				continue
			}
			id, delivered := strings.CutPrefix(word, "+")
			a := &Attempt{ID: id, Host: "h", LongRetry: true, List: "list", Began: now.Add(time.Millisecond), Delivered: delivered}
			if id == "z" {
				a.Host = "other"
			}
			if !c.noCanary {
				a.Canary = func(context.Context) bool { return up }
			}
			if !delivered {
				a.Err = &errcode.Error{Code: errcode.StatusRetry, Status: c.status}
				if c.status == page {
					a.Err.Code = errcode.WebPage
				}
				a.MayBeBroken = true
			}
			now = now.Add(10 * time.Millisecond)
			isBroken, canary := ls.record(a, now)
			if isBroken {
				broken = append(broken, id)
			}
			if canary != nil {
				canary.run(t.Context())
				canary.record(now)
			}
		}
		slices.Sort(broken)
		if !slices.Equal(broken, strings.Fields(c.broken)) {
			t.Errorf("%s: the files %q are broken, want %q", name, broken, c.broken)
		}
	}
}

func TestCanaryRequestsBackOffDuringOutage(t *testing.T) {
	fail := func(context.Context) bool { return false }
	for name, c := range map[string]struct {
		canary      func(context.Context) bool
		least, most int
	}{
		"source":      {fail, 10, 25},
		"destination": {nil, 0, 0},
	} {
		ls := newLists()
		ls.record(&Attempt{ID: "a", Host: "h", LongRetry: true, List: "list", Delivered: true, Canary: fail}, at(0))
		sent := 0
		for age := time.Minute; age < 14*24*time.Hour; age += time.Minute {
			now := at(0).Add(age)
			a := &Attempt{ID: "x", Host: "h", LongRetry: true, List: "list", Began: now, MayBeBroken: true, Canary: c.canary}
			a.Err = errcode.Errorf(errcode.WebPage, "a page")
			if _, canary := ls.record(a, now); canary != nil {
				sent++
			}
		}
		if sent < c.least || sent > c.most {
			t.Errorf("failures at the %s caused %d canary requests, want %d to %d", name, sent, c.least, c.most)
		}
	}
}
