package manifest

import (
	"bytes"
	"compress/gzip"
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

var (
	md5Bytes, sha256Bytes, sha384Bytes = md5.Sum([]byte("a")), sha256.Sum256([]byte("a")), sha512.Sum384([]byte("a"))

	md5Sum    = content.Checksum{Algorithm: "md5", Digits: hex.EncodeToString(md5Bytes[:])}
	sha256Sum = content.Checksum{Algorithm: "sha256", Digits: hex.EncodeToString(sha256Bytes[:])}
	sha384Sum = content.Checksum{Algorithm: "sha384", Digits: hex.EncodeToString(sha384Bytes[:])}

	// expand replaces placeholders with digests of one content; OTHERMD5 is the digest of different
	// content.
	expand = strings.NewReplacer(
		"MD5HEX", md5Sum.Digits, "SHA256HEX", sha256Sum.Digits, "SHA384HEX", sha384Sum.Digits, "OTHERMD5", strings.Repeat("0", 32),
		"MD5B64", base64.StdEncoding.EncodeToString(md5Bytes[:]), "SHA256B64", base64.StdEncoding.EncodeToString(sha256Bytes[:]),
		"SHA384B64", base64.StdEncoding.EncodeToString(sha384Bytes[:]),
	).Replace
)

// summary describes entries in one line: URL, mirrors after "|", destination after ">", the strongest
// checksum, and the size.
func summary(entries []Entry) string {
	var all []string
	for _, e := range entries {
		s := strings.Join(append([]string{e.URL}, e.Mirrors...), "|")
		if e.Dest != "" {
			s += " >" + e.Dest
		}
		if sum := e.Checksums.Strongest(); sum.Algorithm != "" {
			s += " " + sum.String()
		}
		if e.Size > 0 {
			s += fmt.Sprint(" ", e.Size)
		}
		all = append(all, s)
	}
	return strings.Join(all, ", ")
}

func checkList(t *testing.T, text, want string, warnings ...string) {
	t.Helper()
	list, err := Parse([]byte(expand(text)), Options{})
	if got := summary(list.Entries); err != nil || got != expand(want) {
		t.Errorf("%q:\n got %s, %v\nwant %s", text, got, err, expand(want))
	}
	if !slices.EqualFunc(list.Warnings, warnings, strings.Contains) {
		t.Errorf("%q: warnings %q, want %q", text, list.Warnings, warnings)
	}
}

func TestNamesOfChecksums(t *testing.T) {
	for value, names := range map[string][]string{
		"md5:MD5HEX": {
			"md5", "MD5", "md5sum", "file_md5", "MD5 Checksum", "md5Hash", "Content-MD5", "checksum (md5)", "MD5 of file", "filemd5",
			"digest", "hash", "checksum", "FileHash", "Check Sum (MD5)", "md5_digest",
		},
		"sha256:SHA256HEX": {"sha256", "sha256sum", "SHA-256", "SHA2-256", "sha_256", "ChecksumSHA256", "SHA256Sum", "shasum", "integrity"},
		"sha384:SHA384HEX": {"sha384", "sha384sum", "hash"},
	} {
		_, digits, _ := strings.Cut(value, ":")
		for _, name := range names {
			want := "http://h/a " + value
			checkList(t, fmt.Sprintf("url,%s\nhttp://h/a,%s\n", name, digits), want)
			checkList(t, fmt.Sprintf("%s\turl\n%s\thttp://h/a\n", name, value), want)
			checkList(t, fmt.Sprintf(`[{"url": "http://h/a", %q: %q}]`, name, digits), want)
		}
	}
}

func TestFormsOfChecksums(t *testing.T) {
	for want, lists := range map[string][]string{
		"http://h/a md5:MD5HEX": {
			"http://h/a\tMD5HEX", "MD5HEX\thttp://h/a", "MD5HEX  http://h/a", "http://h/a MD5HEX", "http://h/a\tMD5B64", `"http://h/a","MD5HEX"`,
			"url\nhttp://h/a\tMD5HEX", "url,md5\nhttp://h/a,MD5B64", "url,sha256,md5\nhttp://h/a,N/A,MD5HEX", "file_url;md5\nhttp://h/a;MD5: MD5HEX",
			"note\turl\tmd5\n\thttp://h/a\tMD5HEX", "sha1\tmd5\turl\n\tMD5HEX\thttp://h/a",
			`[{"url": "http://h/a", "checksum": {"type": "MD5", "value": "MD5HEX"}, "sha256": null}]`,
		},
		"http://h/a sha256:SHA256HEX": {
			"http://h/a\tsha256:SHA256HEX", "http://h/a\tMD5HEX\tSHA256HEX", "url,sha256,md5\nhttp://h/a,SHA256HEX,MD5HEX",
			"http://h/a\n checksum=sha-256=SHA256HEX\n checksum=md5=MD5HEX", "url,checksum,checksum type\nhttp://h/a,SHA256B64,SHA-256",
			`[{"URL": "http://h/a", "digests": {"md5": "MD5HEX", "sha256": "SHA256HEX"}}]`, `[{"url": "http://h/a", "meta": {"hash": "SHA256B64"}}]`,
			`[{"url": "http://h/a", "hashes": [{"alg": "MD5", "content": "MD5HEX"}, {"alg": "SHA-256", "content": "SHA256HEX"}]}]`,
			`[{"url": "http://h/a", "checksums": ["md5:MD5HEX", "sha256:SHA256HEX"]}]`, `[{"file": {"url": "http://h/a", "sha256": "SHA256HEX"}}]`,
		},
		"http://h/a sha384:SHA384HEX": {
			"http://h/a\tsha384-SHA384B64", `[{"url": "http://h/a", "integrity": "sha256-SHA256B64 sha384-SHA384B64"}]`,
			`<metalink><file name="a"><hash type="sha-256">SHA256HEX</hash><hash type="sha-384">SHA384HEX</hash><url>http://h/a</url></file></metalink>`,
		},
		"http://h/a#sha256=SHA256HEX sha256:SHA256HEX": {"http://h/a#sha256=SHA256HEX"},
		"http://h/a >b md5:MD5HEX":                     {"http://h/a\tb\tMD5HEX", "http://h/a\tMD5HEX\tb"},
		"http://h/a >MD5HEX":                           {"url,name\nhttp://h/a,MD5HEX", "http://h/a\n out=MD5HEX"},
		"http://h/a >./MD5HEX":                         {"http://h/a\t./MD5HEX"},
		"http://h/a >MD5HEX.bin":                       {"http://h/a\tMD5HEX.bin"},
		"http://h/a >md5-notes.txt":                    {"http://h/a\tmd5-notes.txt"},
	} {
		for _, text := range lists {
			if strings.HasPrefix(text, "<metalink") {
				checkList(t, text, strings.Replace(want, " ", " >a ", 1))
			} else {
				checkList(t, text, want)
			}
		}
	}
}

func TestUnusedFieldsAreNamedOnce(t *testing.T) {
	const two = "http://h/a, http://h/b"
	for _, name := range []string{"blake3", "BLAKE2b-256", "crc32c", "sha3_256", "SHA-512/256", "sha224", "commit_sha1", "checksum_file", "etag", "id"} {
		checkList(t, fmt.Sprintf("url,%s\nhttp://h/a,SHA256HEX\nhttp://h/b,SHA256HEX", name), two, name)
		checkList(t, fmt.Sprintf(`[{"url": "http://h/a", %q: "SHA256HEX"}, {"url": "http://h/b", %[1]q: "SHA256HEX"}]`, name), two, name)
	}
	checkList(t, "url,hash,algorithm\nhttp://h/a,SHA256HEX,blake3", "http://h/a", `"hash"`)
	checkList(t, "url,digest,md5\nhttp://h/a,blake3:SHA256HEX,MD5HEX", "http://h/a md5:MD5HEX", `"digest"`)
	checkList(t, `{"algorithm": "sha3-256", "files": [{"url": "http://h/a", "hash": "SHA256HEX"}]}`, "http://h/a", `"hash"`)
	checkList(t, `{"sums": {"a": "MD5HEX"}, "files": ["http://h/a"]}`, "http://h/a", `"sums.a"`)
	checkList(t, `[{"url": "http://h/a", "thumbnail": {"url": "http://h/t", "md5": "MD5HEX"}}]`, "http://h/a", `"thumbnail.md5"`, `"thumbnail.url"`)
	checkList(t, `[{"url": "http://h/a", "filename": "b", "headers": {"A": "1"}}]`, "http://h/a", `"filename"`, `"headers.A"`)
	checkList(t, "homepage,url,md5_url\nhttp://h/,http://h/a,http://h/a.md5", "http://h/a", `"homepage"`, `"md5_url"`)
	checkList(t, "url,size\nhttp://h/a,12\nhttp://h/b,1.5", two, `"size"`)
	checkList(t, "http://h/a\tsha256-SHA256HEX", "http://h/a >sha256-SHA256HEX", "column 2")
	const metalink = `<metalink><file name="a">%s<url>http://h/a</url></file></metalink>`
	checkList(t, fmt.Sprintf(metalink, `<hash type="sha-224">00</hash>`), "http://h/a >a", `"sha-224"`)
	checkList(t, fmt.Sprintf(metalink, `<pieces type="md5"><hash>MD5HEX</hash></pieces>`), "http://h/a >a", "piece hashes")
	checkList(t, fmt.Sprintf(metalink, `<hash type="sha-224">00</hash><hash type="md5">MD5HEX</hash>`), "http://h/a >a md5:MD5HEX")
}

func TestInvalidChecksumsAreErrors(t *testing.T) {
	digits := sha256Sum.Digits
	for text, want := range map[string]errcode.Code{
		"http://h/a\t" + digits[1:]:                  errcode.Checksum,
		"http://h/a\tg" + digits[1:]:                 errcode.Checksum,
		"http://h/a\tsha256:abc":                     errcode.Checksum,
		"http://h/a\tblake3:SHA256HEX":               errcode.Checksum,
		"http://h/a\n checksum=adler32=01020304":     errcode.Checksum,
		"http://h/a#md5=abc":                         errcode.Checksum,
		"url,sha256\nhttp://h/a,MD5HEX":              errcode.Checksum,
		"url,md5sum\nhttp://h/a,1.23E+31":            errcode.Checksum,
		"url,md5,sha256\nhttp://h/a,oops,SHA256HEX":  errcode.Checksum,
		`[{"url": "http://h/a", "md5": 17}]`:         errcode.Checksum,
		"url,md5,hash\nhttp://h/a,MD5HEX,OTHERMD5":   errcode.Mismatch,
		"http://h/a\tMD5HEX\n checksum=md5=OTHERMD5": errcode.Mismatch,
		`<metalink><file><hash type="md5">0</hash><url>http://h/a</url></file></metalink>`: errcode.Checksum,
	} {
		entries, err := parse(expand(text))
		if got, ok := errors.AsType[*errcode.Error](err); !ok || got.Code != want {
			t.Errorf("%q: %s, %v; want %s", text, summary(entries), err, want)
		}
	}
}

func TestTablesOfArchives(t *testing.T) {
	checkList(t, "FASTQ\tFASTQ_MD5\tPAIRED_FASTQ\tPAIRED_FASTQ_MD5\tSAMPLE\nftp://h/a\tMD5HEX\tftp://h/b\tOTHERMD5\tx",
		"ftp://h/a md5:MD5HEX, ftp://h/b md5:OTHERMD5")
	checkList(t, "run\tfastq_bytes\tfastq_md5\tfastq_ftp\nR1\t1;2\tMD5HEX;OTHERMD5\tftp.h.test/a;ftp.h.test/b",
		"ftp://ftp.h.test/a md5:MD5HEX 1, ftp://ftp.h.test/b md5:OTHERMD5 2")
	checkList(t, "source,url,Size (bytes),mirror 1,url2\nNASA,http://h/a,17,http://m/x,ftp://m/a", "http://h/a|http://m/x|ftp://m/a 17")
	checkList(t, "Exported 01/02/2026\tby\tme\nname,url\nb,s3://bucket/a", "s3://bucket/a >b")
	checkList(t, `["s3://bucket/a", {"url": "http://h/b", "size": "17", "html_url": "http://h/blob/b"}]`, "s3://bucket/a, http://h/b 17", `"html_url"`)
}

func TestCellsWithLineBreaks(t *testing.T) {
	checkList(t, "url,note,md5\nhttp://h/a,\"see\n\nhttp://h/\"\"x\"\"\",MD5HEX\nhttp://h/b,5\" disk,MD5HEX\nhttp://h/c,3\" disk,\n",
		"http://h/a md5:MD5HEX, http://h/b md5:MD5HEX, http://h/c")
}

func TestBaseAndGzip(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	text := expand("a b.gz\n/c\tMD5HEX\nhttp://m/d\n")
	if _, err := w.Write([]byte(text)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	for base, want := range map[string]string{
		"http://h/x/":   "http://h/x/a%20b.gz, http://h/c md5:MD5HEX, http://m/d",
		"s3://bucket/x": "s3://bucket/x/a b.gz, s3://bucket/x/c md5:MD5HEX, http://m/d",
	} {
		if list, err := Parse(packed.Bytes(), Options{Base: base, MaxBytes: int64(len(text))}); err != nil || summary(list.Entries) != expand(want) {
			t.Errorf("Parse of a gzip list with the base %q = %s, %v; want %s, nil",
				base, summary(list.Entries), err, expand(want))
		}
	}
	if _, err := Parse(packed.Bytes(), Options{MaxBytes: int64(len(text)) - 1}); err == nil {
		t.Error("a list beyond the limit was read")
	}
	if _, err := Parse(packed.Bytes()[:packed.Len()-1], Options{MaxBytes: 1 << 10}); err == nil {
		t.Error("a truncated list was read")
	}
}

func TestMetalinks(t *testing.T) {
	checkList(t, "\uFEFF"+`<?xml version="1.0" encoding="ISO-8859-1"?><metalink version="3.0"><files><file name="../x/a"><size>7</size>
		<verification><hash type="sha256">SHA256HEX</hash></verification><resources>
		<url type="ftp" preference="100">ftp://f/a</url><url type="bittorrent" preference="100">http://t/a.torrent</url>
		<url preference="100">rsync://r/a</url><url preference="100">sftp://s/a</url>
		<url type="http" preference="1">http://m/a</url><url type="http" preference="90">http://h/a</url>
		</resources></file></files></metalink>`, "http://h/a|http://m/a|ftp://f/a >x/a sha256:SHA256HEX 7")
	var urls strings.Builder
	for n := 300; n > 0; n-- {
		fmt.Fprintf(&urls, `<url priority="%d">http://m%[1]d/a</url>`, n)
	}
	got, err := parse(`<metalink><file name="a">` + urls.String() + `</file></metalink>`)
	if err != nil || got[0].URL != "http://m1/a" || len(got[0].Mirrors) != 255 || got[0].Mirrors[254] != "http://m256/a" {
		t.Errorf("parse of a Metalink with 300 URLs = %s, %v; want http://m1/a with 255 mirrors that end with http://m256/a",
			summary(got), err)
	}
}

func TestIndexesOfArchives(t *testing.T) {
	checkList(t, "##date=2020\n#READS_PATH\tMD5\tRUN\tMATE\nftp://h/a\tMD5HEX\tR1\tftp://h/b\n", "ftp://h/a md5:MD5HEX, ftp://h/b")
	checkList(t, "# url, then its name\nhttp://h/a\tb\n", "http://h/a >b")
	checkList(t, "run\tfastq_ftp\tfastq_md5\nR1\t\t\nR2\th.org/a\tMD5HEX\nR3\tNA\t\n", "ftp://h.org/a md5:MD5HEX", "the first is line 2")
	if _, err := parse(expand("run\tfastq_ftp\tfastq_md5\nR1\t\tMD5HEX\n")); err == nil {
		t.Error("a row with a checksum and no URL is skipped")
	}
}

func TestFormsOfJSON(t *testing.T) {
	for _, text := range []string{
		`{"url": "http://h/a", "size": "7"}` + "\n" + `{"url": "s3://b/c"}`,
		`{"url": "http://h/", "urls": [{"url": "http://h/a", "size": 7}, "s3://b/c"]}`,
		"\n  " + `[{"url": "http://h/a", "size": 7}, "s3://b/c"]` + "\n\n",
	} {
		checkList(t, text, "http://h/a 7, s3://b/c")
	}
	checkList(t, `{"url": "http://h/a"}`, "http://h/a")
	if _, err := parse("<!DOCTYPE html>\n<a href=\"http://h/a\">"); err == nil || !strings.Contains(err.Error(), "web page") {
		t.Errorf("a web page: %v", err)
	}
}
