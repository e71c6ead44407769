package syncio_test

import (
	"testing"

	"godwit/storage/syncio"
)

func TestPlannedDeletionOfAnExcludedFileIsSkipped(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("kept.gz", "content")
	p.run("kept.gz=new")
	p.from.remove("kept.gz")
	planned := p.plan()
	p.spec.Filter.Exclude = []string{"**.gz"}
	p.number-- // the same run continues
	p.plan()
	p.finish(planned, syncio.Hooks{}, "kept.gz=skipped")
}
