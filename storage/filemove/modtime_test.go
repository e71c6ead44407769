package filemove

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

func TestTimeWarning(t *testing.T) {
	taken := time.Date(2020, 5, 17, 12, 0, 1, 0, time.UTC)
	for name, c := range map[string]struct {
		source content.Version
		copied time.Time
		warns  bool
	}{
		"the time of the copy":        {content.Version{ModTime: taken}, taken.AddDate(5, 0, 0), true},
		"an hour later":               {content.Version{ModTime: taken, Precision: time.Second}, taken.Add(time.Hour), true},
		"earlier than FAT can store":  {content.Version{ModTime: time.Unix(1, 0)}, time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC), true},
		"the same time":               {content.Version{ModTime: taken}, taken, false},
		"rounded down":                {content.Version{ModTime: taken}, taken.Add(-time.Second), false},
		"rounded up":                  {content.Version{ModTime: taken}, taken.Add(time.Second), false},
		"from an object's metadata":   {content.Version{ModTime: taken}, taken.AddDate(-1, 0, 0), false},
		"an uploader's clock is fast": {content.Version{ModTime: taken}, taken.Add(30 * time.Second), false},
		"a listing shows the day":     {content.Version{ModTime: taken, Precision: 24 * time.Hour}, taken.Add(time.Hour), false},
		"the source has no time":      {content.Version{}, taken, false},
		"a symbolic link":             {content.Version{Kind: content.Link, ModTime: taken}, taken.Add(time.Hour), false},
	} {
		path := filepath.Join(t.TempDir(), "copy")
		must(t, os.WriteFile(path, nil, 0o600))
		must(t, os.Chtimes(path, c.copied, c.copied))
		moved := Copied{Version: c.source, Copy: local(t, path)}
		if got := moved.TimeWarning(t.Context()); (got != nil) != c.warns || (got != nil && got.Code != errcode.AttributesLost) {
			t.Errorf("%s: got the warning %v", name, got)
		}
	}
}
