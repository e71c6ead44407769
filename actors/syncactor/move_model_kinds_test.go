package syncactor_test

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Some moves are outboxes, whose recipient collects at any step, and some rename their files within one place.

// chooseKind may turn the inbox into an outbox, or into a move within one place, or both. Its choices are separate
// from the others, so that the seeds of earlier failures keep their meaning.
func (c *moveCase) chooseKind() {
	dice := rand.New(rand.NewPCG(c.seed, 1<<33))
	c.spec.Outbox = dice.IntN(5) < 2
	if dice.IntN(3) == 0 {
		c.usePlaceOfSource()
	}
	spec, invalid := plan.Normalize(c.spec)
	if invalid != nil {
		c.Fatalf("Normalize of the drawn move: %v", invalid)
	}
	c.spec = spec
	c.tell("outbox %t, to %s, archive %q, events %t", spec.Outbox, c.to.url(), spec.ArchiveDir, spec.Task != nil)
}

// usePlaceOfSource puts the destination where files of the source can be renamed to, unless that is a bucket.
func (c *moveCase) usePlaceOfSource() {
	switch from := c.from.(type) {
	case *moveFolder:
		c.to = &moveFolder{localPlace: localPlace{c.T, c.TempDir()}, hooks: from.hooks}
	case moveServer:
		c.from = serverPart{from, inboxDir, archiveDir}
		c.to = serverPart{from, arrivalDir, backupDir}
	default:
		return
	}
	c.spec.Template.Destination = place.EndAt(c.to.url() + arrivalDir)
	c.spec.ArchiveDir = ""
	if c.spec.BackupDir != "" {
		c.spec.BackupDir = c.to.url() + backupDir
	}
	if !c.spec.Outbox { // a move that waits for its events copies, and without events nobody makes room
		c.spec.Task = nil
		c.spec.BackupSuffix = ".bak-{time}"
		c.spec.IfExists = request.IfExistsOverwrite
	}
}

// serverPart is one end of a move within one server. It has two of the server's folders.
type serverPart struct {
	moveServer
	first, second string
}

func (p serverPart) files() files {
	all := p.moveServer.files()
	maps.DeleteFunc(all, func(name, _ string) bool {
		return !strings.HasPrefix(name, p.first) && !strings.HasPrefix(name, p.second)
	})
	return all
}

func (p serverPart) backend(l *life) backend.Backend {
	return renamingClient{p.moveServer.backend(l).(moveClient)}
}

// renamingClient is a [backend.Mover].
type renamingClient struct{ moveClient }

func (c renamingClient) Replace(ctx context.Context, from backend.Location, _ backend.Backend, to backend.Location) error {
	target := place.DecodeEscapes(strings.TrimPrefix(to.URL(), c.url()))
	return c.at(ctx, from.URL(), func(name string) error {
		switch {
		case c.nodes[name] == nil:
			return errcode.Errorf(errcode.SourceMissing, "no such file")
		case c.server.hooks.refuses(name, true):
			return errRefused()
		}
		c.server.rename(name, target)
		return nil
	})
}

// noteRename is called for each arrival, with the files that the source had before the step. It reports whether the
// partner has changed the source between the node's check and a rename. No place has a conditional rename.
func (c *moveCase) noteRename(before files, name, text string) (raced bool) {
	source := inboxDir + strings.TrimPrefix(name, arrivalDir)
	if before[source] != text || c.source[source] != "" {
		return false
	}
	c.renamed++
	seen := c.seen[source]
	delete(c.seen, source)
	looks := 2 // before it replaces a file, the node also looks whether both are one
	if c.spec.BackupDir != "" || c.spec.BackupSuffix != "" {
		looks++ // and again after it has made the backup
	}
	recent := seen[max(len(seen)-looks, 0):]
	return slices.ContainsFunc(recent, func(other string) bool { return other != text })
}

// allowForLookalike is called when the partner takes a source away. If an earlier file of that size is at the
// destination, a rename that finds no source looks like one that has succeeded, and the file is named again.
func (c *moveCase) allowForLookalike(source, text string) {
	name := arrivalDir + strings.TrimPrefix(source, inboxDir)
	for _, a := range c.arrivals {
		if c.renamed > 0 && a.name == name && c.destination[name] == a.text && len(a.text) == len(text) {
			a.resent++
		}
	}
}

// markUncertain excuses the node for arrivals of which it may know nothing. If the recipient of an outbox collects one,
// nothing shows that it was there. It is then sent again, or, after a rename, named in no event.
func (c *moveCase) markUncertain(arrivals []*fileArrival) {
	if !c.spec.Outbox {
		return
	}
	for _, a := range arrivals {
		if a.event == "" && !a.uncertain {
			a.uncertain = true
			c.versions[a.text].spare++
		}
	}
}
