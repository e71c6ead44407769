package plan

import (
	"slices"
	"strings"
	"testing"

	"godwit/syncs/filter"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// folderWith returns a folder that contains the given files and their parent folders.
func folderWith(url string, files ...string) filter.Folder {
	has := func(path string) bool {
		return slices.ContainsFunc(files, func(file string) bool { return strings.HasPrefix(file+"/", path+"/") })
	}
	return filter.Folder{End: place.EndAt(url), Has: has}
}

func TestSafeguardRejectsRootAndSymlink(t *testing.T) {
	if e := (Destruction{}).Check(); e != nil {
		t.Errorf("the zero value is refused: %v", e)
	}
	for want, d := range map[string]Destruction{"file system root": {Root: true}, `"current" is a symlink`: {Link: "current"}} {
		if e := d.Check(); e == nil || e.Code != errcode.PathInvalid || !strings.Contains(e.Message, want) {
			t.Errorf("got %v, want %q", e, want)
		}
	}
}

func TestSafeguardComparesPatternsWithFolders(t *testing.T) {
	logs := folderWith("file:///var/logs/", "keep/a", "old")
	nested := folderWith("file:///var/logs/", "logs/inner/a", "keep/a")
	server := folderWith("sftp://host/~/logs/", "keep/a")
	remote := folderWith("s3://bucket/root/", "keep/a")
	remote.Account.Remote = "lake"
	backup := folderWith("s3://bucket/backup/", "keep/a", "logs/kept/a")
	for _, tc := range []struct {
		in            filter.Patterns
		exclude, want string
	}{
		{filter.Patterns{Source: logs}, "logs/keep", `use "/keep"`},
		{filter.Patterns{Source: logs}, "- /logs/keep/", `use "/keep/"`},
		{filter.Patterns{Source: logs}, "./logs/keep", `use "/keep"`},
		{filter.Patterns{Source: logs}, "var/logs/*.gz", `use "/*.gz"`},
		{filter.Patterns{Source: logs}, "{tmp,logs/keep}", `use "/keep"`},
		{filter.Patterns{Source: logs}, "logs/future", `use "/future"`},
		{filter.Patterns{Source: logs}, "./logs/future", ""},
		{filter.Patterns{Source: logs}, "**/logs/keep", ""},
		{filter.Patterns{Source: logs}, "logsx/keep", ""},
		{filter.Patterns{Source: logs}, "logs/", ""},
		{filter.Patterns{Source: logs, Removal: true}, "var/logs", "the folder being removed"},
		{filter.Patterns{Source: nested, Removal: true}, "logs", ""},
		{filter.Patterns{Source: nested}, "logs/inner", ""},
		{filter.Patterns{Source: nested}, "logs/*.gz", ""},
		{filter.Patterns{Source: nested}, "logs/future", ""},
		{filter.Patterns{Source: nested}, "logs/keep", `use "/keep"`},
		{filter.Patterns{Source: server}, "bob@host:logs/keep", `use "/keep"`},
		{filter.Patterns{Source: server}, "other:logs/keep", ""},
		{filter.Patterns{Source: remote}, "lake:keep", `use "/keep"`},
		{filter.Patterns{Source: logs, Destination: backup}, "backup/keep", "starts with DST"},
		{filter.Patterns{Source: logs, Destination: backup}, "backup/other", ""},
		{filter.Patterns{Source: logs, Destination: backup}, "logs/kept", ""},
		{filter.Patterns{}, "a//b", "contains an empty"},
	} {
		tc.in.Filter.Exclude = []string{tc.exclude}
		e := Destruction{Patterns: tc.in}.Check()
		if (e == nil) != (tc.want == "") || (e != nil && !strings.Contains(e.Message, tc.want)) {
			t.Errorf("%s in %s: got %v, want %q", tc.exclude, tc.in.Source.URL(), e, tc.want)
		}
	}
}
