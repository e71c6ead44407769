package syncs

import (
	"testing"
	"time"

	"godwit/transfer/content"
)

func TestFilesWrittenInOneTickAreNoCopies(t *testing.T) {
	then := time.Unix(1e9, 0)
	r := Rules{Started: then.Add(time.Hour)}
	written := content.Version{ModTime: then, Changed: then, Precision: time.Nanosecond}
	copied := written
	copied.Changed = then.Add(time.Second)
	if r.TimeShowsCopy(&written, &written) {
		t.Error("a time that nobody has set counts")
	}
	if !r.TimeShowsCopy(&written, &copied) {
		t.Error("a time that was set does not count")
	}
}
