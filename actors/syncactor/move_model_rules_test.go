package syncactor_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/webhook"
)

// The rules of a move. They use only what other programs see: the files of both places, and the events.

// fileVersion is a content that the partner has written. No two are equal.
type fileVersion struct {
	// partial means that the partner appends to it soon, and destroyed that the partner has overwritten it.
	partial, destroyed  bool
	announced, consumed bool
	// damaged means that the content is what an accident has made of a version.
	damaged bool
	// names counts the names that the partner has given it. Under each it is a new file, which may be copied once.
	names, copies int
	// spare counts the further copies that are allowed, because a copy was destroyed before its event.
	spare int
	// lostCopies has the copies that accidents have destroyed, by name.
	lostCopies map[string]*lostCopy
	// extended is the content after the partner has appended to it, or "".
	extended string
}

// fileArrival is the appearance of a version at the destination.
type fileArrival struct {
	name, text string
	// second is the time of the arrival in seconds since 1970.
	second int64
	// event is the id of the event that has announced it.
	event string
	// resent counts how often the partner has since put the file under this name again. That is a new delivery,
	// which may have an event although it needs no copy.
	resent int
	// wiped means that another program has removed the copy, or brought it back. It needs no event.
	wiped bool
	// uncertain means that the node may not know of it, and collected that it was taken before any event.
	uncertain, collected bool
	// raced means that a rename has taken it in place of the version that the node had just looked at.
	raced bool
}

// isProbe reports whether a file is the marker with which the node tells two folders apart.
func isProbe(name string) bool { return strings.Contains(name, "/.godwit-probe-") }

// violate records a broken rule. Unlike fail, it may be called in any goroutine.
func (c *moveCase) violate(format string, args ...any) {
	if c.violation == "" {
		c.tell("source %q\ndestination %q", c.source, c.destination)
		c.violation = fmt.Sprintf(format, args...)
	}
}

// checkStep is called after each call of the node to a place.
func (c *moveCase) checkStep() {
	source := c.source
	destination := c.destination
	c.source = c.from.files()
	c.destination = c.to.files()
	c.checkSourceKept(source)
	if c.written == "" && maps.Equal(source, c.source) && maps.Equal(destination, c.destination) {
		return
	}
	c.tellChanges(source, c.source)
	c.tellChanges(destination, c.destination)
	for name, text := range c.destination {
		isCopy := strings.HasPrefix(name, arrivalDir) && !strings.Contains(name, ".bak-") && !isProbe(name)
		switch {
		case !isCopy:
		case text != destination[name]:
			c.checkArrival(name, text, c.noteRename(source, name, text))
		case name == c.written && c.versions[text] != nil && c.versions[text].announced && c.versions[text].names == 1:
			c.violate("%s was written again after its event", text)
		}
	}
	c.written = ""
	c.checkVersions()
}

// checkVersions checks that no version is lost.
func (c *moveCase) checkVersions() {
	for text, v := range c.versions {
		waits := len(namesOf(c.source, inboxDir, text)) > 0
		delivered := c.isDelivered(text)
		switch {
		case v.announced && !delivered:
			c.violate("%s was announced, and is lost", text)
		case waits, v.destroyed:
		case v.partial:
			c.violate("%s was taken while it was being written", text)
		case !delivered && c.mayBelieveInCopy(v):
			v.consumed = true
		case !delivered:
			c.violate("%s is lost", text)
		case c.spec.ArchiveDir != "" && len(namesOf(c.source, archiveDir, text)) == 0:
			c.violate("%s is not in the archive", text)
		}
	}
}

// isDelivered reports whether the destination, a backup or the consumer has all bytes of a version.
func (c *moveCase) isDelivered(text string) bool {
	v := c.versions[text]
	return v != nil && (v.consumed || len(namesOf(c.destination, "", text)) > 0 || c.isDelivered(v.extended))
}

func (c *moveCase) tellChanges(before, after files) {
	for name, text := range before {
		if after[name] == "" && !isProbe(name) {
			c.tell("  - %s %s", name, text)
		}
	}
	for name, text := range after {
		if before[name] != text && !isProbe(name) {
			c.tell("  + %s %s", name, text)
		}
	}
}

func (c *moveCase) checkArrival(name, text string, raced bool) {
	v := c.versions[text]
	switch {
	case v == nil:
		c.violate("the partner has never written %q", text)
		return
	case v.damaged:
	case v.partial && raced:
		v.partial = false // its writer goes on at the destination
	case v.partial:
		c.violate("%s was copied while it was being written", text)
	case v.copies >= v.names+v.spare:
		c.violate("%s was copied a second time", text)
	case strings.Contains(name, ".godwit-"):
		c.violate("%s has arrived under a temporary name", text)
	}
	v.copies++
	delete(v.lostCopies, name)
	c.arrivals = append(c.arrivals, &fileArrival{name: name, text: text, second: time.Now().Unix(), wiped: v.damaged, raced: raced})
}

type announcedFile struct {
	Path, CRC64NVME string
	Size            int
}

func (f announcedFile) describes(a *fileArrival) bool {
	sum := fmt.Sprintf("%016x", crc64nvme.Checksum([]byte(a.text)))
	sameContent := len(a.text) == f.Size && (f.CRC64NVME == "" || f.CRC64NVME == sum)
	return a.name == arrivalDir+f.Path && (sameContent || a.raced)
}

// checkEvent is called for each delivery. The consumer ignores an id that it knows.
func (c *moveCase) checkEvent(d webhook.Delivery) {
	var event struct {
		Data struct {
			Run    int
			Status string
			Files  []announcedFile
		}
	}
	if err := json.Unmarshal(d.Body, &event); err != nil {
		c.violate("the event %s: %v", d.Body, err)
	}
	named := event.Data.Files
	c.tell("event %s %v", d.ID, event.Data)
	if earlier, repeated := c.events[d.ID]; repeated {
		if !slices.Equal(earlier, named) {
			c.violate("an event was repeated with other files")
		}
		return
	}
	c.events[d.ID] = named
	if len(named) == 0 && event.Data.Status == "COMPLETED" {
		c.violate("a run without arrivals has sent an event")
	}
	for _, f := range named {
		// A run that is stopped during a removal names the file even if it cannot look at the copy.
		unsure := c.lostCalls > 0 && (event.Data.Status == "CANCELED" || event.Data.Status == "FAILED")
		c.announce(f, d.ID, unsure)
	}
}

func (c *moveCase) announce(f announcedFile, id string, unsure bool) {
	problem := "has not arrived"
	for _, a := range slices.Backward(c.arrivals) {
		switch {
		case !f.describes(a):
		case a.event == "":
			a.event = id
			c.versions[a.text].announced = true
			if unsure {
				c.versions[a.text].spare++
			}
			c.checkNamedCopy(a)
			return
		case a.resent > 0:
			a.resent--
			return
		default:
			problem = "was announced before"
		}
	}
	if !c.readsThroughLink(f) {
		c.violate("an event names a file that %s: %v", problem, f)
	}
}

// checkSuccess is called when a run of the whole inbox has succeeded. The inbox had the given files at the request.
func (c *moveCase) checkSuccess(before files, names map[string]int) {
	for _, text := range before {
		renamed := c.versions[text].names != names[text]
		if !renamed && len(namesOf(c.waiting(), inboxDir, text)) > 0 {
			c.violate("the run has succeeded, but %s is still in the inbox", text)
		}
	}
}

// isRenamedLookalike reports whether an arrival on a file server has the size and the second of the one before it, and
// was announced under a later name of its source. If the node has missed the reply to its write, neither the server
// nor the source shows that the earlier file was replaced.
func (c *moveCase) isRenamedLookalike(i int) bool {
	a := c.arrivals[i]
	_, onServer := c.to.(moveServer)
	looksAlike := func(earlier *fileArrival) bool {
		return earlier.name == a.name && len(earlier.text) == len(a.text) && earlier.second == a.second
	}
	return onServer && c.versions[a.text].announced && slices.ContainsFunc(c.arrivals[:i], looksAlike)
}

// checkEnd is called when the node has had time without faults.
func (c *moveCase) checkEnd() {
	for i, a := range c.arrivals {
		// The partner may replace a file before its event. The event then names only the later version.
		replaced := (c.versions[a.text].destroyed || c.isRenamedLookalike(i)) && c.destination[a.name] != a.text
		untraceable := a.wiped || (a.uncertain && (a.collected || a.raced))
		if a.event == "" && !replaced && !untraceable && c.spec.Task != nil {
			c.violate("%s has arrived, and was never announced", a.text)
		}
	}
	if len(c.waiting()) > 0 {
		c.violate("the inbox is not empty")
	}
	for text, v := range c.versions {
		if len(namesOf(c.source, archiveDir, text)) > v.names+v.spare {
			c.violate("%s was archived twice", text)
		}
	}
}
