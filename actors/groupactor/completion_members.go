package groupactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/retry"
	"godwit/transfer/completion"
)

// pageMembers is how many members the record of an open group holds before they are moved to a
// separate record, called a page.
const pageMembers = 1000

// joinedMembers has the members of an open group, organized by where they are recorded.
type joinedMembers struct {
	// pages are the names of the pages.
	pages []string
	// recent are members that are in no page, in the order of joining.
	recent []string
	// inMarkers means that the group's record was written by an older version and lists no members.
	// Each member has a separate marker record instead.
	inMarkers bool
}

type (
	// savePage writes a page if there are enough members for one.
	savePage struct{}
	// pageSaved reports that the first recent members are in a page.
	pageSaved struct {
		joined  *joinedMembers
		name    string
		members int
	}
	membersRead struct{ ids []string }
	// removePages deletes all pages and markers.
	removePages  struct{}
	pagesRemoved struct{}
)

// savePage writes the recent members to a page; pending effects wait.
func (l *completionLogic) savePage(ctx actor.Context) {
	joined := l.joined
	ids := l.joined.recent
	if l.state.Phase != completion.PhaseOpen || len(ids) < pageMembers {
		return
	}
	l.Await(ctx, func(c context.Context) any {
		name, err := l.cfg.Records.AddPage(c, l.At.ID, ids)
		if err != nil {
			return nil // this actor is being stopped
		}
		return &pageSaved{joined: joined, name: name, members: len(ids)}
	})
}

func (l *completionLogic) onPageSaved(msg *pageSaved) {
	msg.joined.pages = append(msg.joined.pages, msg.name)
	msg.joined.recent = msg.joined.recent[msg.members:]
}

// readMembers reads the members that are not in the group's own record.
func (l *completionLogic) readMembers(ctx actor.Context) {
	pages := l.joined.pages
	inMarkers := l.joined.inMarkers
	l.Go(ctx, func(c context.Context) any {
		if inMarkers {
			ids, err := l.cfg.Records.ReadMarkers(c, l.At.ID)
			if err != nil {
				return nil
			}
			return &membersRead{ids}
		}
		ids, err := l.cfg.Records.ReadPages(c, l.At.ID, pages)
		if err != nil {
			return nil // they are asked for again
		}
		return &membersRead{ids}
	})
}

func (l *completionLogic) onMembersRead(msg *membersRead) {
	if l.joined.inMarkers {
		l.joined.recent = msg.ids
		l.joined.inMarkers = false
	}
	l.report(completion.MembersRead{IDs: msg.ids})
}

// removePages deletes all pages and markers, and retries until it succeeds; pending effects wait.
func (l *completionLogic) removePages(ctx actor.Context) {
	l.Await(ctx, func(c context.Context) any {
		for failures := 1; l.cfg.Records.RemoveMembers(c, l.At.ID) != nil; failures++ {
			if retry.Wait(c, failures, l.cfg.Random) != nil {
				return nil
			}
		}
		return &pagesRemoved{}
	})
}
