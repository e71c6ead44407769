package syncactor_test

import (
	"maps"
	"slices"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file has what TestWaitingModel demands.

// checkOldOrder checks the result of the order that was held up.
func (c *waitingCase) checkOldOrder(r waitingResult) {
	for path, text := range c.written.destination {
		if r.destination[path] != text {
			c.fail("the user's file %q at the destination was destroyed", path)
		}
	}
	for path, text := range c.written.source {
		if r.source[path] != text {
			c.fail("the user's file %q at the source was taken", path)
		}
	}
	switch {
	case !c.waited:
		r.folders = c.stopped
		c.checkNewOrder(c.ordered, r)
	case c.spec.RemoveSource:
		c.checkWaitedMove(r)
	default:
		c.checkWaitedMirror(r)
	}
	if r.status != syncs.StatusSucceeded && r.attention == "" {
		c.fail("the run is %s, but needs no attention", r.status)
	}
	// The WebDAV server cannot set modification times, which count among the attributes of an object.
	template := &c.spec.Template
	losesAttributes := c.spec.RemoveSource && template.Source.Scheme().HasBuckets() && template.Destination.Scheme().UsuallyLacksTimes()
	expected := r.attention == "" || (losesAttributes && r.attention == errcode.AttributesLost)
	if r.status == syncs.StatusSucceeded && !expected && !c.isDisturbed() {
		c.fail("nothing has happened meanwhile, but the run needs attention")
	}
}

func (c *waitingCase) checkWaitedMirror(r waitingResult) {
	failures := map[string]errcode.Code{}
	for path, text := range c.ordered.source {
		edit, edited := c.written.destination[path]
		switch {
		case edited && edit != text:
			failures[path] = errcode.DestChanged
		case r.destination[path] != text:
			c.fail("%q was not copied", path)
		}
	}
	held := c.checkWaitedDeletions(r)
	switch {
	case len(failures) > 0:
		c.wantStatus(r, syncs.StatusIncomplete)
	case held:
		c.wantStatus(r, syncs.StatusHeld)
	default:
		c.wantStatus(r, syncs.StatusSucceeded)
	}
	if !maps.Equal(r.failed, failures) {
		c.fail("the failures should be %v", failures)
	}
}

// checkWaitedDeletions checks the files that only the destination has, and reports whether deletions need approval.
func (c *waitingCase) checkWaitedDeletions(r waitingResult) (held bool) {
	deletesAll := c.spec.Delete == plan.DeleteAll
	// A run that had copied everything may have begun its deletions, and may finish those.
	mayHaveBegun := true
	for path, text := range c.ordered.source {
		mayHaveBegun = mayHaveBegun && c.stopped.destination[path] == text
	}
	var deleted, listedForeign bool
	for path, text := range c.changed.destination {
		if c.ordered.source[path] != "" {
			continue
		}
		own := text == c.own[path]
		kept := r.destination[path] == text
		switch {
		case kept && own && c.spec.Delete != "" && r.status == syncs.StatusSucceeded:
			c.fail("the run has completed without deleting its own copy %q", path)
		case kept, own && c.spec.Delete != "":
		case !deletesAll || !mayHaveBegun:
			c.fail("%q was deleted without approval", path)
		}
		deleted = deleted || !kept
		held = held || (deletesAll && kept && !own)
		listedForeign = listedForeign || (c.ordered.destination[path] != "" && c.own[path] == "")
	}
	// An interrupted run may have planned only its own copies, before the user added a file.
	if deleted && deletesAll && listedForeign && !mayHaveBegun {
		c.fail("some deletions were made, although others need approval")
	}
	return held
}

func (c *waitingCase) checkWaitedMove(r waitingResult) {
	for path, text := range c.ordered.source {
		rewritten := c.written.source[path] != ""
		touched := c.changed.destination[path] != c.stopped.destination[path] && c.changed.destination[path] != text
		switch {
		case rewritten:
		case !touched && (r.destination[path] != text || r.source[path] != ""):
			c.fail("%q was not moved", path)
		case c.stopped.source[path] == text && r.source[path] != text && r.destination[path] != text:
			c.fail("the source %q was removed, although its copy is not there", path)
		}
	}
	for path := range r.source {
		var codes []errcode.Code
		if c.written.source[path] != "" {
			codes = append(codes, errcode.SourceChanged)
		}
		if c.written.destination[path] != "" {
			codes = append(codes, errcode.DestChanged)
		}
		// A move takes a file with the planned size for the copy of its interrupted attempt, and so cannot tell which
		// of the two files the user has written.
		size := len(c.ordered.source[path])
		mistaken := r.unstable[path] && len(codes) > 0 && len(r.destination[path]) == size
		if !mistaken && !slices.Contains(codes, r.failed[path]) {
			c.fail("the source %q is left with the error %q, want one of %q", path, r.failed[path], codes)
		}
	}
	if len(r.source) > 0 {
		c.wantStatus(r, syncs.StatusIncomplete)
	} else {
		c.wantStatus(r, syncs.StatusSucceeded)
	}
}

// checkNewOrder checks the result of work that has not waited.
func (c *waitingCase) checkNewOrder(before folders, r waitingResult) {
	c.wantStatus(r, syncs.StatusSucceeded)
	owners := map[string]authorship{}
	for path, text := range before.destination {
		if text == c.own[path] {
			owners[path] = own
		}
	}
	want, _ := model(modelOptions{delete: c.spec.Delete}, before.source, before.destination, owners)
	if !maps.Equal(r.destination, want) {
		c.fail("the destination should have %.40q", want)
	}
	left := before.source
	if c.spec.RemoveSource {
		left = nil
	}
	if !maps.Equal(r.source, left) {
		c.fail("the source should have %.40q", left)
	}
}

func (c *waitingCase) wantStatus(r waitingResult, want syncs.Status) {
	if r.status != want {
		c.fail("the run is %s, want %s", r.status, want)
	}
}
