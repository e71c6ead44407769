package syncactor_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Other programs also destroy copies. No move can prevent that after its last look at a copy, so the rules
// ask what the node has seen.

// accidents is the state of what happens to the destination of a case.
type accidents struct {
	// dice is nil in a case without accidents. It is separate from the other choices, so that the seeds of
	// earlier failures keep their meaning.
	dice *rand.Rand
	// rarity is the number of steps in which one accident happens.
	rarity int
	// sweeps means that the consumer clears the destination after each event.
	sweeps bool
	// unmounted has the files of the disk while that is not mounted, and is otherwise nil.
	unmounted files
	// cluttered means that the destination may have files that no event names, and linked has the names of links.
	cluttered bool
	linked    []string
	// looked is the file that the node asks for in this step, and lostCalls counts the lost requests and replies.
	looked    string
	lostCalls int
}

// lostCopy is a copy that an accident has destroyed while its source was there.
type lostCopy struct {
	// life is that of the node at the time.
	life int
	// missed means that the node has since been told that the copy is gone.
	missed bool
}

func (c *moveCase) allowAccidents() {
	c.dice = rand.New(rand.NewPCG(c.seed, 1<<32))
	c.sweeps = c.dice.IntN(3) == 0
	c.tell("the consumer clears the destination: %t", c.sweeps)
}

func (c *moveCase) chooseAccidents() {
	if c.dice != nil {
		c.rarity = []int{0, 0, 60, 12}[c.dice.IntN(4)]
	}
}

// mayHaveAccident is called before each step.
func (c *moveCase) mayHaveAccident() {
	if c.rarity == 0 || c.dice.IntN(c.rarity) != 0 {
		return
	}
	switch kind := c.dice.IntN(5); {
	case c.unmounted != nil:
		c.mount()
	case kind == 0:
		c.tell("the destination is emptied")
		c.wipe()
	case kind == 1:
		c.tell("the destination is removed")
		c.wipe()
		c.to.removeFolder(arrivalDir)
	case kind > 2:
		c.link()
	default:
		c.tell("the destination is unmounted")
		c.unmounted = c.wipe()
		c.cluttered = true
	}
}

// mount hides the files that were written into the mount point, and brings the others back.
func (c *moveCase) mount() {
	c.tell("the destination is mounted again")
	c.wipe()
	for _, name := range slices.Sorted(maps.Keys(c.unmounted)) {
		text := c.unmounted[name]
		c.to.write(name, text, time.Now())
		c.arrivals = append(c.arrivals, &fileArrival{name: name, text: text, wiped: true})
	}
	c.unmounted = nil
	c.destination = c.to.files()
}

// endAccidents leaves a destination folder in which no file that has come back is in the way. A move may
// take a missing folder for a missing disk.
func (c *moveCase) endAccidents() {
	c.rarity = 0
	c.unmounted = nil
	c.removeLinks()
	if c.cluttered {
		c.tell("the destination is emptied")
		c.wipe()
	}
	if c.dice != nil {
		c.to.write(arrivalDir+"new", "new", time.Now())
		c.to.unlink(arrivalDir + "new")
	}
}

// wipe clears the destination, and excuses the node for the files whose sources were gone by then.
func (c *moveCase) wipe() files {
	var delivered []string
	for text := range c.versions {
		if c.isDelivered(text) {
			delivered = append(delivered, text)
		}
	}
	gone := c.clear()
	for name, text := range gone {
		if v := c.versions[text]; v != nil {
			v.lostCopies[name] = &lostCopy{life: c.Lives}
		}
	}
	for _, text := range delivered {
		v := c.versions[text]
		v.consumed = v.consumed || v.announced || len(namesOf(c.source, inboxDir, text)) == 0
	}
	return gone
}

// clear removes and returns the files of the destination folder. Those without an event may be copied again.
func (c *moveCase) clear() files {
	gone := files{}
	for _, name := range slices.Sorted(maps.Keys(c.destination)) {
		if !strings.HasPrefix(name, arrivalDir) || isProbe(name) {
			continue
		}
		gone[name] = c.destination[name]
		c.to.unlink(name)
	}
	for _, a := range c.arrivals {
		if a.event == "" && gone[a.name] == a.text {
			a.wiped = true
			c.versions[a.text].spare++
		}
	}
	c.destination = c.to.files()
	return gone
}

// sweep is the consumer that ends with rm in/*. Unlike an accident, it excuses nothing.
func (c *moveCase) sweep() {
	c.consume()
	for _, text := range c.destination { // it also takes the earlier files of a name from their backups
		if v := c.versions[text]; v != nil && v.announced {
			v.consumed = true
		}
	}
	if gone := c.clear(); len(gone) > 0 {
		c.tell("the consumer also removes %q", gone)
	}
	c.checkVersions()
}

// noteLook is called after each step. A node that has not been answered may not know what it had learned.
func (c *moveCase) noteLook(answered bool) {
	if !answered {
		c.lostCalls++
	}
	for _, v := range c.versions {
		for name, lost := range v.lostCopies {
			lost.missed = answered && (lost.missed || (name == c.looked && c.destination[name] == ""))
		}
	}
	if text := c.source[c.looked]; text != "" {
		c.seen[c.looked] = append(c.seen[c.looked], text)
	}
	c.looked = ""
}

// mayBelieveInCopy reports whether the node has had no chance to notice that a version has lost its copy.
func (c *moveCase) mayBelieveInCopy(v *fileVersion) bool {
	for _, lost := range v.lostCopies {
		if !lost.missed && lost.life == c.Lives {
			return true
		}
	}
	return false
}

// checkNamedCopy is called when an event names an arrival.
func (c *moveCase) checkNamedCopy(a *fileArrival) {
	v := c.versions[a.text]
	lost := v.lostCopies[a.name]
	if lost == nil {
		return
	}
	seemsThere := c.destination[a.name] == a.text || slices.Contains(c.linked, a.name)
	if lost.missed && lost.life == c.Lives && !seemsThere {
		c.violate("an event names %s, whose copy was known to be gone", a.text)
	}
	v.consumed = true
}
