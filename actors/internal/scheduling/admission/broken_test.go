package admission

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/transfer/errcode"
)

// Statuses with a special meaning in [listRun].
const (
	page      = 200 // a web page instead of the file
	fromProxy = 503
)

// listRun plays the attempts of one list.
type listRun struct {
	lists    lists
	now      time.Time
	status   int // of all failures
	noCanary bool
	down     bool
	broken   []string
}

// play runs a script. Each word is an attempt at a file, which fails unless it starts with a plus sign. It has no
// canary if it ends with a minus sign. The file z is on a host of its own, and the file s is in no list. A dot is ten
// seconds. Canary requests to the usual host pass after "up", which is the default, and fail after "down".
func (r *listRun) play(t *testing.T, script string) {
	for word := range strings.FieldsSeq(script) {
		switch word {
		case ".":
			r.now = r.now.Add(10 * time.Second)
			continue
		case "up", "down":
			r.down = word == "down"
			continue
		}
		a := r.attempt(word)
		r.now = r.now.Add(10 * time.Millisecond)
		isBroken, canary := r.lists.record(a, r.now)
		if canary != nil {
			canary.run(t.Context())
			isBroken = canary.record(r.now)
		}
		if isBroken {
			r.broken = append(r.broken, a.ID)
		}
	}
}

func (r *listRun) attempt(word string) *Attempt {
	a := &Attempt{ID: strings.Trim(word, "+-"), Host: "h", LongRetry: true, List: "list", Began: r.now.Add(time.Millisecond)}
	switch a.ID {
	case "z":
		a.Host = "other"
	case "s":
		a.List = ""
	}
	if !r.noCanary && !strings.HasSuffix(word, "-") {
		a.Canary = func(context.Context) bool { return !r.down || a.Host == "other" }
	}
	if strings.HasPrefix(word, "+") {
		a.Delivered = true
		return a
	}
	a.Err = &errcode.Error{Code: errcode.StatusRetry, Status: r.status}
	if r.status == page {
		a.Err.Code = errcode.WebPage
	}
	if r.status == http.StatusFound {
		a.Err = &errcode.Error{Code: errcode.RedirectMany}
	}
	a.MayBeFromProxy = r.status == fromProxy
	a.MayBeBroken = r.status != fromProxy && r.status != http.StatusTooManyRequests
	return a
}

// rounds repeats a part of a script every ten seconds.
func rounds(n int, round string) string { return strings.Repeat(" . "+round+" ", n) }

func TestBrokenFileDetectionRequiresHealthyHost(t *testing.T) {
	for name, c := range map[string]struct {
		status           int
		noCanary         bool
		attempts, broken string
	}{
		"a broken link":               {500, true, "+a x" + rounds(7, "+a x"), "x"},
		"the last link":               {502, false, "+a +b" + rounds(7, "x"), "x"},
		"a broken section":            {500, false, "x y +a" + rounds(7, "x y"), "x y"},
		"a dead domain":               {502, false, "z +a" + rounds(7, "z"), "z"},
		"a repeated list":             {500, false, rounds(7, "x"), "x"},
		"one hiccup of another file":  {500, false, "+a" + rounds(7, "x b +b"), "x"},
		"after an outage":             {502, false, "+a down" + rounds(9, "x y") + "up +y" + rounds(7, "x"), "x"},
		"the last upload":             {500, true, "+a +b x" + rounds(7, "x"), "x"},
		"two of ten uploads":          {500, true, "+a +b x y +c +d +e +f +g +h" + rounds(7, "x y"), "x y"},
		"an upload to a dead domain":  {502, true, "+a z" + rounds(7, "z"), "z"},
		"a link behind a proxy":       {fromProxy, false, "+a" + rounds(7, "x +b"), "x"},
		"a list with some FTP links":  {500, false, "+a- +b +c-" + rounds(7, "x y"), "x y"},
		"the last FTP link":           {500, false, "down x +a- +b-" + rounds(7, "x"), "x"},
		"one host of a repeated list": {500, false, "down" + rounds(7, "z x"), "z"},

		"a page":                  {page, false, "+a x +b x +c x", "x"},
		"a page at the last link": {page, false, "+a x . x x . x x", "x"},
		"a redirect loop":         {302, false, "+a x +b x +c x", "x"},
		"a parked domain":         {page, false, "z +a z +b z . . . +c z", "z"},

		"a page for one moment":           {page, false, "+a x +b x +x", ""},
		"a portal":                        {page, false, "+a +b down" + rounds(20, "x y"), ""},
		"a portal with a redirect loop":   {302, false, "+a +b down" + rounds(20, "x y"), ""},
		"a portal from the start":         {page, false, "down" + rounds(20, "x y"), ""},
		"a page on more and more links":   {page, false, "+a x +b y +c x y down" + rounds(20, "x y"), ""},
		"a page while a VPN connects":     {page, false, "z +a z +b z . . +c z +z", ""},
		"a page on one of two hosts":      {page, false, "+a down" + rounds(20, "+z x"), ""},
		"a download outside a list":       {500, false, rounds(20, "s"), ""},
		"a busy host":                     {429, false, "+a" + rounds(20, "x +b"), ""},
		"a busy host behind a proxy":      {fromProxy, false, "+a" + rounds(20, "z +b"), ""},
		"a failing destination":           {502, false, "+a" + rounds(7, "x- y"), "y"},
		"an outage at the last link":      {500, false, "+a down x" + rounds(40, "x"), ""},
		"no upload succeeds":              {500, true, rounds(20, "x"), ""},
		"within the grace period":         {500, false, "+a x +a x +a x +a x +a x +a x", ""},
		"too few strikes":                 {500, false, "+a x . . . . . . . +a x +a x +a x", ""},
		"nothing delivered":               {500, false, "down" + rounds(20, "x"), ""},
		"a sudden outage":                 {500, false, "+a +b down" + rounds(20, "x y"), ""},
		"a gradual outage":                {502, false, "+a x +b y +c x +d y x +e down" + rounds(20, "x y"), ""},
		"an outage after many strikes":    {500, false, "+a x" + rounds(5, "x") + "down" + rounds(20, "x"), ""},
		"files recover":                   {502, false, "+a" + rounds(20, "x y . x y . x +y"), ""},
		"a flapping host":                 {502, false, "+a" + rounds(20, "up x . x . down x . x . x"), ""},
		"a gradual recovery":              {502, false, "+a down" + rounds(9, "v w x y") + "up +v w x y . w x y . +w x y . x y . +x y . y", ""},
		"only another host delivers":      {500, false, "+a down" + rounds(20, "+z x"), ""},
		"uploads fail after a pause":      {500, true, "+a +b" + rounds(20, "x"), ""},
		"uploads fail gradually":          {500, true, "+a +b +c +d +e +f x +g +h y" + rounds(20, "x y"), ""},
		"half of the uploads fail":        {500, true, "+a x +b y +c" + rounds(20, "x y"), ""},
		"a gateway fails at the last one": {502, true, "+a +b x" + rounds(20, "x"), ""},
	} {
		r := listRun{lists: newLists(), now: at(0), status: c.status, noCanary: c.noCanary}
		r.play(t, c.attempts)
		slices.Sort(r.broken)
		if !slices.Equal(r.broken, strings.Fields(c.broken)) {
			t.Errorf("%s: the files %q are broken, want %q", name, r.broken, c.broken)
		}
	}
}

func TestFileLooksBroken(t *testing.T) {
	for name, c := range map[string]struct {
		attempts string
		want     bool
	}{
		"a later success":        {"x +a", true},
		"a later canary request": {"+a x y . y", true},
		"an earlier strike":      {"x- +a x-", true},
		"only earlier successes": {"+a . x", false},
		"an unreliable host":     {"y y x +y", false},
		"no failure":             {"+a", false},
	} {
		r := listRun{lists: newLists(), now: at(0), status: http.StatusBadGateway}
		r.play(t, c.attempts)
		if got := r.lists.looksBroken("x"); got != c.want {
			t.Errorf("%s: looksBroken is %v, want %v", name, got, c.want)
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
