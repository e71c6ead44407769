package syncio_test

import (
	"testing"

	"godwit/syncs/syncio"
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

func TestSelectionIsCopiedIntoTheFolderAbove(t *testing.T) {
	for _, scheme := range []string{"file", "s3", "sftp", "ftp", "webdav"} {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, scheme, scheme)
			p.to.put("in/a", "1")
			p.to.put("in/in/a", "2")
			p.to.put("in/sub/b", "3")
			p.spec.Template.Source = p.to.End
			p.spec.Template.Source.Place = p.to.Below("in/")
			p.spec.Delete = ""
			p.spec.Filter.Files = []string{"a", "sub/"}
			p.run("a=new", "sub/b=new")
			must(t, p.Overlap().CheckApart(t.Context(), nil))
			p.to.expect(map[string]string{"a": "1", "sub/b": "3", "in/a": "1", "in/in/a": "2", "in/sub/b": "3"})
		})
	}
}
