package s3

import (
	"testing"
	"time"
)

func TestNotedModTime(t *testing.T) {
	whole := time.Unix(1700000000, 0)
	fine := whole.Add(5 * time.Millisecond)
	for _, c := range []struct {
		name, value string
		want        time.Time
	}{
		{"mtime", "1700000000.005", fine},
		{"mtime", "2023-11-14T23:13:20.005+01:00", fine},
		{"file-mtime", "1700000000005000000ns", fine},
		{"file-mtime", "1700000000005000000", fine},
		{"src_last_modified_millis", "1700000000005", fine},
		{"goog-reserved-file-mtime", "1700000000", whole},
		{"s3cmd-attrs", "atime:1/gid:0/mtime:1700000000/uid:0", whole},
		{"mc-attrs", "atime:1#2/mtime:1700000000#5000000", fine},
		{"mc-attrs", "mtime:#5", time.Time{}},
		{"file-mtime", "17", time.Time{}},
		{"mtime", "yesterday", time.Time{}},
	} {
		if got := notedModTime(map[string]string{c.name: c.value}); !got.Equal(c.want) {
			t.Errorf("%s: %s is %v, want %v", c.name, c.value, got, c.want)
		}
	}
}

func TestNotedMD5(t *testing.T) {
	const digits = "d41d8cd98f00b204e9800998ecf8427e"
	for name, value := range map[string]string{"md5chksum": "1B2M2Y8AsgTpgAmY7PhCfg==", "s3cmd-attrs": "gid:0/md5:" + digits} {
		if got := notedMD5(map[string]string{name: value}); got.Digits != digits {
			t.Errorf("%s: %v", name, got)
		}
	}
}
