package objstore

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"godwit/transfer/content"
)

// NotedModTime returns the modification time that godwit or another tool stored in the user metadata, or the zero time.
func NotedModTime(user map[string]string) time.Time {
	stamp, _ := time.Parse(time.RFC3339Nano, user[ModTimeKey]) // rclone's format for Google Cloud Storage
	seconds, nanoseconds, _ := strings.Cut(attribute(user["mc-attrs"], "mtime"), "#")
	fraction, _ := strconv.ParseUint(nanoseconds, 10, 30) // 0 if there is none
	minio := parseModTime(seconds)
	if !minio.IsZero() {
		minio = minio.Add(time.Duration(fraction))
	}
	return cmp.Or(
		parseModTime(user[ModTimeKey]), // rclone and s3fs
		stamp.UTC(),
		parseCount(user["file-mtime"]),               // DataSync, Storage Gateway and builds of s5cmd that keep times
		parseCount(user["src_last_modified_millis"]), // Backblaze B2
		parseModTime(user["goog-reserved-file-mtime"]),
		parseModTime(attribute(user["s3cmd-attrs"], "mtime")),
		minio,
	)
}

// parseCount parses a Unix time in nanoseconds or milliseconds. Without a suffix, the unit is inferred from the number
// of digits. It returns the zero time for any other text.
func parseCount(text string) time.Time {
	digits, inNanoseconds := strings.CutSuffix(text, "ns")
	n, err := strconv.ParseInt(digits, 10, 64)
	switch {
	case err != nil:
		return time.Time{}
	case inNanoseconds, len(digits) >= 18:
		return time.Unix(0, n).UTC()
	case len(digits) == 12, len(digits) == 13:
		return time.UnixMilli(n).UTC()
	}
	return time.Time{}
}

// NotedMD5 returns the MD5 that rclone or s3cmd stored in the user metadata, or the zero value.
func NotedMD5(user map[string]string) content.Checksum {
	text := cmp.Or(user["md5chksum"], attribute(user["s3cmd-attrs"], "md5"))
	if text == "" {
		return content.Checksum{}
	}
	sum, _ := content.DecodeChecksum("md5", text) // the zero value if it is invalid
	return sum
}

// attribute returns a value from a list such as "gid:0/mode:33188/mtime:1700000000".
func attribute(list, name string) string {
	for pair := range strings.SplitSeq(list, "/") {
		if value, found := strings.CutPrefix(pair, name+":"); found {
			return value
		}
	}
	return ""
}

// maxSeconds limits how far a modification time may be before or after 1970, because file systems and rclone represent
// times as int64 nanoseconds.
const maxSeconds = 9_000_000_000

// FormatModTime formats t as decimal Unix seconds. It returns "" if t is zero or otherwise out of range.
func FormatModTime(t time.Time) string {
	if t.Unix() < -maxSeconds || t.Unix() > maxSeconds {
		return ""
	}
	sign := ""
	nanoseconds := t.UnixNano()
	if nanoseconds < 0 {
		sign = "-"
		nanoseconds = -nanoseconds
	}
	text := fmt.Sprintf("%s%d.%09d", sign, nanoseconds/1e9, nanoseconds%1e9)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

// parseModTime parses decimal Unix seconds. It returns the zero time if text is invalid or out of range.
func parseModTime(text string) time.Time {
	digits, negative := strings.CutPrefix(text, "-")
	whole, fraction, _ := strings.Cut(digits, ".")
	seconds, err := strconv.ParseUint(whole, 10, 63)
	if err != nil || seconds >= maxSeconds || strings.Trim(fraction, "0123456789") != "" {
		return time.Time{}
	}
	nanoseconds, _ := strconv.ParseInt((fraction + "000000000")[:9], 10, 64) // checked above to be all digits
	if negative {
		return time.Unix(-int64(seconds), -nanoseconds).UTC()
	}
	return time.Unix(int64(seconds), nanoseconds).UTC()
}
