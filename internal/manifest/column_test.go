package manifest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// checkOptions is checkList with options. In want, "!N" stands for an invalid line, and "error" for a refused list.
func checkOptions(t *testing.T, o Options, text, want string, warnings ...string) {
	t.Helper()
	o.SkipInvalid = true
	list, err := Parse([]byte(expand(text)), o)
	got := summary(list.Entries)
	for _, invalid := range list.Invalid {
		got += fmt.Sprint(" !", invalid.Line)
	}
	if err != nil {
		got = "error"
	}
	if got != expand(want) || !slices.EqualFunc(list.Warnings, warnings, strings.Contains) {
		t.Errorf("%q with %q:\n got %s, %q, %v\nwant %s, %q", text, o.URLColumn+o.Base, got, list.Warnings, err, expand(want), warnings)
	}
}

func TestURLColumnOnlyNarrows(t *testing.T) {
	check := func(column, text, want string, warnings ...string) {
		t.Helper()
		checkOptions(t, Options{URLColumn: column}, text, want, warnings...)
	}
	const runs = "run\tfastq_ftp\tfastq_md5\tsubmitted_ftp\tsubmitted_md5\n" +
		"R1\th.org/a;h.org/b\tMD5HEX;OTHERMD5\th.org/s\tOTHERMD5\nR2\t\t\t\t\nR3\tNA\t\th.org/t\tMD5HEX\n"
	check("fastq_ftp", runs, "ftp://h.org/a md5:MD5HEX, ftp://h.org/b md5:OTHERMD5", "the first is line 3")
	check("Submitted_FTP", runs, "ftp://h.org/s md5:OTHERMD5, ftp://h.org/t md5:MD5HEX", "the first is line 3")
	check("fastq", runs, "error")
	check("fastq_ftp", "run\tfastq_ftp\nR2\tNA\n", "error")
	check("url", "url,destination\nhttp://h/a,s3://b/k", "http://h/a")
	check("images", "id,images\n1,http://h/a;http://h/b", "http://h/a, http://h/b")
	check("image", "image,image\nhttp://h/a,http://h/b", "http://h/a|http://h/b")

	const indexed = "url,md5,size,name,mirror,index_url,index_mirror\nhttp://h/a,MD5HEX,7,x,http://m/1,http://h/a.i,http://m/2"
	check("url", indexed, "http://h/a|http://m/1 >x md5:MD5HEX 7")
	check("index_url", indexed, "http://h/a.i|http://m/2", `"md5" is not checked`)
	check("mirror", indexed, "http://m/1 >x md5:MD5HEX 7")
	check("index_url", "url,md5,index_url,index_md5\nhttp://h/a,MD5HEX,http://h/i,OTHERMD5", "http://h/i md5:OTHERMD5")
	check("mate", "reads\tmd5\tmate\nftp://h/a\tMD5HEX\tftp://h/b", "ftp://h/b", `"md5" is not checked`)
	check("image", "page,image,md5\nhttp://h/p,http://h/a,MD5HEX", "http://h/a md5:MD5HEX")
	check("browser_download_url", `[{"url": "http://h/1", "name": "x", "digest": "md5:MD5HEX", "browser_download_url": "http://h/a"}]`,
		"http://h/a >x md5:MD5HEX")
	check("pdf", `[{"url": "http://h/1", "name": "a.pdf", "md5": "MD5HEX", "pdf": "http://h/a.pdf"}]`, "http://h/a.pdf >a.pdf md5:MD5HEX")

	check("images", `{"images": ["http://h/a", null, "", "http://h/b"]}`+"\n"+`{"images": []}`, "http://h/a, http://h/b", "the first is line 2")
	check("images", `{"url": "http://h/", "images": [["http://h/a"], ["http://h/b"]], "id": 1}`, "http://h/a, http://h/b")
	check("data.link", `{"data": [{"link": "http://h/a", "md5": "MD5HEX"}, {"link": "http://h/b"}]}`, "http://h/a md5:MD5HEX, http://h/b")
	check("imgaes", `[{"images": ["http://h/a"]}]`, "error")

	const saved = "# line 3: a mistake\nhttp://h/a\thttp://m/a\n  checksum=md5:MD5HEX\nhttp://h/b\n"
	check("fastq_ftp", saved, "http://h/a|http://m/a md5:MD5HEX, http://h/b")
	check("fastq_ftp", "", "")
	check("2", saved, "error")
	check("imgae", "id\timage\n1\thttp://h/a", "error")
}

func TestArraysOfURLs(t *testing.T) {
	for _, c := range []struct{ column, entry, want, warning string }{
		{"urls", `"urls": ["http://h/1/a", "http://h/2/a"]`, "http://h/1/a, http://h/2/a", ""},
		{"urls", `"urls": ["http://h/a", "http://m/1/a"]`, "http://h/a|http://m/1/a", ""},
		{"urls", `"urls": ["http://h/a", "http://m/b"]`, "http://h/a, http://m/b", ""},
		{"urls", `"urls": ["http://h/a", "http://m/a"], "md5": ["MD5HEX", "OTHERMD5"]`, "http://h/a md5:MD5HEX, http://m/a md5:OTHERMD5", ""},
		{"urls", `"urls": ["http://h/a", "http://m/a"], "md5": "MD5HEX"`, "http://h/a|http://m/a md5:MD5HEX", ""},
		{"urls", `"urls": ["http://h/a", "http://m/1/a"], "name": "x"`, "http://h/a|http://m/1/a >x", ""},
		{"urls", `"urls": ["http://h/1/a", "http://h/2/a"], "name": "x"`, "http://h/1/a, http://h/2/a", `"name"`},
		{"urls", `"urls": ["http://h/a", "http://h/b"], "md5": "MD5HEX"`, "http://h/a, http://h/b", `"md5"`},
		{"urls", `"urls": ["http://h/a", "http://h/b"], "name": "x"`, "http://h/a, http://h/b", `"name"`},
		{"urls", `"urls": ["http://h/a", "http://h/b"], "mirrors": ["http://m/c"]`, "http://h/a, http://h/b", `"mirrors"`},
		{"urls", `"urls": ["http://h/a", "http://h/b"], "md5": [null, "MD5HEX"]`, "http://h/a, http://h/b md5:MD5HEX", ""},
		{"a_urls", `"a_urls": ["http://h/a", "http://h/b"], "a_md5": ["MD5HEX", "OTHERMD5"]`, "http://h/a md5:MD5HEX, http://h/b md5:OTHERMD5", ""},
		{
			"files.url", `"files": [{"url": "http://h/1/a", "size": 1}, {"url": "http://h/2/a", "hashes": [{"md5": "MD5HEX"}], "mirror": "http://m/x"}]`,
			"http://h/1/a 1, http://h/2/a|http://m/x md5:MD5HEX", "",
		},
		{"files.url", `"files": [{"url": "http://h/a"}, {"url": null, "md5": "MD5HEX"}]`, "http://h/a", `"files.md5"`},
	} {
		for _, column := range []string{"", c.column} {
			checkOptions(t, Options{URLColumn: column}, "[{"+c.entry+"}]", c.want, strings.Fields(c.warning)...)
		}
	}
}

func TestBadLineOfJSONLines(t *testing.T) {
	const good, bad = `{"url": "http://h/a"}` + "\n", `{"url": "http://h/b", "width": NaN}` + "\n"
	checkOptions(t, Options{}, good+"\n"+bad+good, "http://h/a, http://h/a !3")
	checkOptions(t, Options{}, bad+bad+good, "http://h/a !1 !2")
	checkOptions(t, Options{}, "\n\n"+good+bad, "http://h/a !4")
	checkOptions(t, Options{URLColumn: "url"}, good+`{"url": "http://h/`, "http://h/a !2")
	for _, column := range []string{"", "url"} {
		for _, first := range []string{"WARNING: slow", `/a"}`, `http://h/c"}`, "[1", "[INFO] start"} {
			checkOptions(t, Options{URLColumn: column}, first+"\n"+good+good, "http://h/a, http://h/a !1")
		}
		checkOptions(t, Options{URLColumn: column}, "garbage\n"+good, "http://h/a !1")
		checkOptions(t, Options{URLColumn: column}, "# a comment\n"+good, "http://h/a")
	}
	checkOptions(t, Options{}, "[\n"+`{"url": "http://h/b"},`+"\n"+good+"NaN]", "error")
	if list, _ := Parse([]byte("http://h/b\n"+good), Options{SkipInvalid: true}); len(list.Entries) == 0 || list.Entries[0].URL != "http://h/b" {
		t.Errorf("got %+v, want the URL of the first line", list)
	}
	checkOptions(t, Options{}, "{\n  \"files\": [\n"+good+"NaN]}", "error")
	if _, err := parse(good + bad); err == nil || !strings.HasPrefix(err.Error(), "line 2: ") {
		t.Errorf("got %v, want an error for line 2", err)
	}
}

func TestChecksumFileWithBase(t *testing.T) {
	const sums = "MD5HEX  ./d/a\nSHA256HEX *b c#1%20\nSHA256 (d:e) = SHA256HEX\nMD5HEX f\nMD5HEX0  g\nh i\n"
	checkOptions(t, Options{Base: "http://h/v/"}, sums,
		"http://h/v/d/a >./d/a md5:MD5HEX, http://h/v/b%20c%231%2520 sha256:SHA256HEX, http://h/v/d:e sha256:SHA256HEX, http://h/v/f md5:MD5HEX, http://h/v/h%20i !5")
	const signed = "-----BEGIN PGP SIGNED MESSAGE-----\r\nHash: SHA256\r\n\r\nMD5HEX  a\r\nMD5HEX0  b\r\n" +
		"-----BEGIN PGP SIGNATURE-----\r\n\r\niQIz/BAEB\r\n=Ab0c\r\n-----END PGP SIGNATURE-----\r\n"
	checkOptions(t, Options{Base: "http://h/"}, signed, "http://h/a md5:MD5HEX !5")
	checkOptions(t, Options{Base: "s3://b/v"}, "MD5HEX  ./a b", "s3://b/v/a b md5:MD5HEX")
	checkOptions(t, Options{Base: "http://h/v"}, "MD5HEX  a\nb", "http://h/a md5:MD5HEX, http://h/b", "add a slash")
	checkOptions(t, Options{Base: "http://h/v"}, "/a\nMD5HEX  http://m/b", "http://h/a, http://m/b md5:MD5HEX")
}

func TestChecksumFileKeepsItsFolders(t *testing.T) {
	for line, want := range map[string]string{
		"MD5HEX *d/e/a b":    "http://h/v/d/e/a%20b >./d/e/a b",
		"MD5HEX\td/a":        "http://h/v/d/a >./d/a",
		"MD5 (d/a) = MD5HEX": "http://h/v/d/a >./d/a",
		"d/a.csv MD5HEX":     "http://h/v/d/a.csv >./d/a.csv",
		"MD5HEX  d/../../a":  "http://h/a",
		"MD5HEX  /etc/a":     "http://h/etc/a",
	} {
		checkOptions(t, Options{Base: "http://h/v/"}, line, want+" md5:MD5HEX")
	}
}

func TestFetchFileOfABag(t *testing.T) {
	checkList(t, "http://h/1 17 data/raw/a b.bin\r\nhttp://h/2\t-\tdata/100%25%20.bin\ns3://b/3  0  ./data/c\n",
		"http://h/1 >data/raw/a b.bin 17, http://h/2 >data/100%%20.bin, s3://b/3 >data/c")
	checkOptions(t, Options{}, "http://h/1 - data/../../a", " !1")
	for _, url := range []string{"http://h/Report 2024 final.pdf", "s3://b/song - live/a.mp3"} {
		checkList(t, url, url)
	}
}

func TestSampleSheets(t *testing.T) {
	checkList(t, "sample,fastq_1,fastq_2,strandedness\na,http://h/a1,http://h/a2,auto\nb,http://h/b1,,auto", "http://h/a1, http://h/a2, http://h/b1")
	checkList(t, "# run 7\nid\tbam\tbai\na\ts3://b/a\tftp://h/i", "s3://b/a, ftp://h/i")
	checkList(t, "sample,fastq_1,fastq_2,md5_1,md5_2\na,http://h/1,http://h/2,MD5HEX,OTHERMD5", "http://h/1 md5:MD5HEX, http://h/2 md5:OTHERMD5")
	checkList(t, "image_url,archive\nhttp://h/a,s3://b/a", "http://h/a")
	checkList(t, "# from\tto\nhttp://h/a\tb", "http://h/a >b")
	checkOptions(t, Options{Base: "http://h/"}, "a.bin\tx\nhttp://m/b\ty", "http://h/a.bin >x, http://m/b >y")
	checkOptions(t, Options{Base: "http://h/"}, "README\tx\nhttp://m/b\ty", "http://h/README >x, http://m/b >y")
}
