package objstore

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
		if got := NotedModTime(map[string]string{c.name: c.value}); !got.Equal(c.want) {
			t.Errorf("%s: %s is %v, want %v", c.name, c.value, got, c.want)
		}
	}
}

func TestNotedMD5(t *testing.T) {
	const digits = "d41d8cd98f00b204e9800998ecf8427e"
	for name, value := range map[string]string{"md5chksum": "1B2M2Y8AsgTpgAmY7PhCfg==", "s3cmd-attrs": "gid:0/md5:" + digits} {
		if got := NotedMD5(map[string]string{name: value}); got.Digits != digits {
			t.Errorf("NotedMD5 with %s=%s is %v, want the digits %s", name, value, got, digits)
		}
	}
}

func TestModTimeHasTheFormatOfRclone(t *testing.T) {
	for text, want := range map[string]time.Time{
		"0":                    time.Unix(0, 0),
		"1000000000":           time.Unix(1_000_000_000, 0),
		"1000000000.5":         time.Unix(1_000_000_000, 500_000_000),
		"1700000000.000000001": time.Unix(1_700_000_000, 1),
		"-1.25":                time.Unix(-2, 750_000_000),
	} {
		if got := parseModTime(text); !got.Equal(want) {
			t.Errorf("%s is read as %v", text, got)
		}
		if got := FormatModTime(want); got != text {
			t.Errorf("%s is written as %s", text, got)
		}
	}
	for _, text := range []string{"", ".5", "+1", "1e9", "1.-5", "1700000000000", "2024-01-01T00:00:00Z"} {
		if got := parseModTime(text); !got.IsZero() {
			t.Errorf("%q is read as %v", text, got)
		}
	}
	if got := FormatModTime(time.Time{}); got != "" {
		t.Errorf("an unknown time is written as %s", got)
	}
}

func FuzzParseModTime(f *testing.F) {
	for _, seed := range []string{"1.5", "-0.0000000019", "8999999999.999999999", "x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		parsed := parseModTime(text)
		if again := parseModTime(FormatModTime(parsed)); !again.Equal(parsed) {
			t.Errorf("%q is %v, and %v after it was written", text, parsed, again)
		}
	})
}
