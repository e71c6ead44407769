package syncactor_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"godwit/actors/systemtest"
	"godwit/syncs"
	"godwit/syncs/plan"
)

// This file has what the user of TestWaitingModel does to the folders, before the order and during the wait.

// look returns the files of both ends, and adds them to the history.
func (c *waitingCase) look(when string) folders {
	f := folders{textsOf(c.from), textsOf(c.to)}
	c.tell("%s %s\n  source      %.40q\n  destination %.40q", time.Now().Format(time.TimeOnly), when, f.source, f.destination)
	return f
}

// text returns a new content, which often has the size of another one.
func (c *waitingCase) text() string {
	return fmt.Sprintf("%08x", c.random.Uint32()) + pick(c, "", "", "+")
}

func (c *waitingCase) sourceText(path string) string {
	if c.large && path == c.names[0] {
		return c.text() + largeMark
	}
	return c.text()
}

// prepare gives the order some work: new files, files to replace and, for a mirror, files to delete.
func (c *waitingCase) prepare() {
	if !c.spec.RemoveSource && (c.spec.Delete == plan.DeleteOwn || c.chance(2)) {
		c.mirrorEarlierFiles()
	}
	for _, path := range c.names {
		if c.own[path] == "" && c.chance(4) {
			c.to.put(path, c.text())
		}
	}
	systemtest.Pass(time.Minute) // a mirror adopts a file that has the size and the time of its source
	for i, path := range c.names {
		if i < 2 || c.chance(2) {
			putText(c.from, path, c.sourceText(path))
		}
	}
	systemtest.Pass(time.Minute)
}

// mirrorEarlierFiles completes an earlier order, and then removes some of its sources.
func (c *waitingCase) mirrorEarlierFiles() {
	for i, path := range c.names {
		if i == 0 || !c.chance(3) {
			c.from.put(path, c.text())
		}
	}
	systemtest.Pass(time.Minute)
	c.request(true)
	c.wantStatus(c.awaitResult(), syncs.StatusSucceeded)
	c.own = c.to.files()
	systemtest.Pass(time.Minute)
	for _, path := range c.names {
		if c.chance(2) {
			c.from.remove(path)
		}
	}
}

// userActs makes one change while the work waits.
func (c *waitingCase) userActs() {
	path := pick(c, c.names...)
	if c.large && c.chance(2) {
		path = c.names[0]
	}
	if c.spec.RemoveSource && c.chance(2) {
		c.written.source[path] = c.sourceText(path)
		putText(c.from, path, c.written.source[path])
		return
	}
	switch c.below(6) {
	case 0:
		c.writeDestination(pick(c, "notes", "d/notes"), c.text())
	case 1:
		c.copyByHand(path)
	case 2, 3:
		c.takeAway()
	default:
		c.writeDestination(path, pick(c, c.text(), c.sourceText(path)))
	}
}

func (c *waitingCase) writeDestination(path, text string) {
	c.written.destination[path] = text
	putText(c.to, path, text)
}

func (c *waitingCase) copyByHand(path string) {
	if text, exists := c.ordered.source[path]; exists {
		c.writeDestination(path, text)
	}
}

// takeAway removes a file from the destination, if possible a copy that the node knows of.
func (c *waitingCase) takeAway() {
	paths := slices.Sorted(maps.Keys(c.recorded))
	if len(paths) == 0 {
		paths = c.names
	}
	path := pick(c, paths...)
	delete(c.written.destination, path)
	c.to.remove(path)
}

// isDisturbed reports whether the user has changed anything during the wait.
func (c *waitingCase) isDisturbed() bool {
	writes := len(c.written.source) + len(c.written.destination)
	return writes > 0 || !maps.Equal(c.stopped.destination, c.changed.destination)
}
