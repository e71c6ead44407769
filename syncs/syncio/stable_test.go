package syncio_test

import (
	"context"
	"testing"

	"godwit/syncs/syncio"
)

func TestMovePublishesNoFileThatChangesWhileItIsRead(t *testing.T) {
	p := newPair(t, "webdav", "file")
	p.spec.Delete = ""
	p.spec.RemoveSource = true
	p.from.put("a", "one")
	rewrite := func(context.Context, int) error {
		p.from.put("a", "two")
		return nil
	}
	p.finish(p.plan(), syncio.Hooks{Transferred: rewrite}, "a=unstable")
	p.to.expect(nil)
	p.run("a=new")
	p.to.expect(map[string]string{"a": "two"})
}
