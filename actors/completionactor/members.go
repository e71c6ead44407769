package completionactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/retry"
	"godwit/transfer/completion"
)

// pageMembers is the number of members that accumulate in an open group's record before they are moved to a separate
// record, called a page.
const pageMembers = 1000

// joinedMembers tracks where an open group's members are stored.
type joinedMembers struct {
	// pages lists the page names.
	pages []string
	// recent lists the members that are not in a page yet, in join order.
	recent []string
}

type (
	// savePage writes a page if there are enough members to fill it.
	savePage struct{}
	// pageSaved reports that the oldest members in joinedMembers.recent were saved to a page record.
	pageSaved struct {
		joined  *joinedMembers
		name    string
		members int
	}
	// pageWritten reports that a page of members was written but could still be lost in a state store rollback. The
	// message is then queued as an effect, which verifies that the page exists.
	pageWritten struct{ page *pageSaved }
	// pageLost reports that a page of members could not be read back after it was written. Those members stay in the
	// group's record until another member joins.
	pageLost struct{}
	// removePages deletes the group's separately stored members.
	removePages  struct{}
	pagesRemoved struct{}
)

// savePage writes the most recently joined members to a separate page record. Pending effects wait for the write.
func (a *aggregator) savePage(ctx actor.Context) {
	joined := a.joined
	ids := a.joined.recent
	if a.state.Phase != completion.PhaseOpen || len(ids) < pageMembers {
		return
	}
	a.Await(ctx, func(c context.Context) any {
		name, err := a.cfg.Records.AddPage(c, a.At.ID, ids)
		if err != nil {
			return nil // this actor is being stopped
		}
		page := &pageSaved{joined: joined, name: name, members: len(ids)}
		if a.cfg.MayRollBack {
			return &pageWritten{page}
		}
		return page
	})
}

// confirmPage reads a page of members back after the group's record is written, to detect a state store rollback that
// lost the page. groups.TaskCreator protects tasks in the same way.
func (a *aggregator) confirmPage(ctx actor.Context, page *pageSaved) {
	a.Await(ctx, func(c context.Context) any {
		if _, err := a.cfg.Records.ReadPages(c, a.At.ID, []string{page.name}); err != nil {
			return &pageLost{}
		}
		return page
	})
}

func (a *aggregator) onPageSaved(msg *pageSaved) {
	msg.joined.pages = append(msg.joined.pages, msg.name)
	msg.joined.recent = msg.joined.recent[msg.members:]
}

// readMembers reads the members that are not in the group's own record.
func (a *aggregator) readMembers(ctx actor.Context) {
	pages := a.joined.pages
	a.Go(ctx, func(c context.Context) any {
		ids, err := a.cfg.Records.ReadPages(c, a.At.ID, pages)
		if err != nil {
			return nil // the read is retried later
		}
		return &completionEvent{completion.MembersRead{IDs: ids}}
	})
}

// removePages deletes the group's separately stored members, retrying until it succeeds. Pending effects wait for the
// deletion.
func (a *aggregator) removePages(ctx actor.Context) {
	a.Await(ctx, func(c context.Context) any {
		remove := func() error { return a.cfg.Records.RemoveMembers(c, a.At.ID) }
		if retry.Do(c, retry.Soon(retry.Forever, nil, a.cfg.Random), remove) != nil {
			return nil
		}
		return &pagesRemoved{}
	})
}
