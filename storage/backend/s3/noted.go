package s3

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"godwit/transfer/content"
)

// notedModTime returns the modification time that godwit or another tool has put into user metadata, or
// the zero time.
func notedModTime(user map[string]string) time.Time {
	stamp, _ := time.Parse(time.RFC3339Nano, user[modTimeKey]) // rclone's form for Google Cloud Storage
	seconds, nanoseconds, _ := strings.Cut(attribute(user["mc-attrs"], "mtime"), "#")
	fraction, _ := strconv.ParseUint(nanoseconds, 10, 30) // 0 if there is none
	minio := parseModTime(seconds)
	if !minio.IsZero() {
		minio = minio.Add(time.Duration(fraction))
	}
	return cmp.Or(
		parseModTime(user[modTimeKey]), // rclone and s3fs
		stamp.UTC(),
		parseCount(user["file-mtime"]),               // DataSync, Storage Gateway and builds of s5cmd that keep times
		parseCount(user["src_last_modified_millis"]), // Backblaze B2
		parseModTime(user["goog-reserved-file-mtime"]),
		parseModTime(attribute(user["s3cmd-attrs"], "mtime")),
		minio,
	)
}

// parseCount parses a time since 1970 in nanoseconds or milliseconds. Without a unit, the number of digits
// decides. It returns the zero time for any other text.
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

// notedMD5 returns the MD5 that rclone or s3cmd has put into user metadata, or the zero value.
func notedMD5(user map[string]string) content.Checksum {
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

// hasOpaqueETag reports whether an object is encrypted in a way that makes its ETag no MD5.
func hasOpaqueETag(header http.Header) bool {
	withKMS := strings.HasPrefix(header.Get("X-Amz-Server-Side-Encryption"), "aws:kms")
	return withKMS || header.Get("X-Amz-Server-Side-Encryption-Customer-Algorithm") != ""
}
