package manifest

import (
	"reflect"
	"strings"
	"testing"

	"godwit/internal/costtest"
)

func TestOverlongRowIsNotExamined(t *testing.T) {
	long := strings.Repeat("a,", maxEntry/2)
	for heading, row := range map[string]string{"#": "http://h/" + long, "": long + "a", "url,note": `http://h/a,"` + long} {
		text := []byte(heading + "\n" + row + "\n  out=x\nhttp://h/b\n")
		before := costtest.Allocated()
		list, err := Parse(text, Options{SkipInvalid: true})
		costtest.Allocated().Since(before).Check(t, 1, costtest.Allocations{Count: 10_000, Bytes: 4 * maxEntry})
		if err != nil || len(list.Invalid) != 1 || !strings.Contains(list.Invalid[0].Err.Error(), "line 2: a line must be at most") {
			t.Fatalf("heading %q: got %v and %d invalid lines, want the refusal of line 2", heading, err, len(list.Invalid))
		}
		if len(list.Entries) != 1 || list.Entries[0].URL != "http://h/b" || list.Entries[0].Dest != "" {
			t.Errorf("heading %q: got %.200v, want only the last line", heading, list.Entries)
		}
	}
	if list, err := Parse([]byte("url,note\nhttp://h/a,"+strings.Repeat("z", 5<<20)), Options{}); err != nil || len(list.Entries) != 1 {
		t.Errorf("a row with a long note: %v", err)
	}
}

func TestEmptyLinesTakeNoMemory(t *testing.T) {
	text := []byte(strings.Repeat("\n", 1<<20) + "http://h/a")
	before := costtest.Allocated()
	list, err := Parse(text, Options{})
	costtest.Allocated().Since(before).Check(t, 1, costtest.Allocations{Count: 10_000, Bytes: 1 << 20})
	if err != nil || len(list.Entries) != 1 || list.Entries[0].Line != 1<<20+1 {
		t.Errorf("got %v and %v, want the last line", list.Entries, err)
	}
}

func TestRowsThatBeginWithAHash(t *testing.T) {
	for _, text := range []string{
		"order,url\n#1001,http://h/a\n#N/A,http://h/b",
		"order;url;note\n#1;http://h/a\n#;http://h/b;x",
		"tag\turl\n#cats\thttp://h/a\n #REF!\thttp://h/b",
		"order,note,url\n#1,\"two\nlines\",http://h/a\n\"# 2\",,http://h/b",
		"##source\thttp://h/about\n#order\turl\n1\thttp://h/a\n#2\thttp://h/b",
		// These are comments.
		"url,note\nhttp://h/a,x\n#http://h/c,x\n# http://h/c,x\nhttp://h/b,x",
		"url,mirror\nhttp://h/a,\n#http://h/c,http://m/c\nhttp://h/b,",
		"order,url\n1,http://h/a\n# the rest, from May\n#order,url\n#3,\n#http://h/c\n2,http://h/b",
		"order,url,note\n1,http://h/a,\n#see,also,http://h/c\n2,http://h/b,",
		"order,url\n# say,\"hello\n1,http://h/a\n2,\"http://h/b\"",
		"#1,http://h/c\norder,url\n1,http://h/a\n2,http://h/b",
		"http://h/a\n#1\thttp://h/c\nhttp://h/b",
		"url\nhttp://h/a\n#http://h/c\nhttp://h/b",
	} {
		checkList(t, text, "http://h/a, http://h/b")
	}
	checkList(t, "order,url\n# 1,http://h/c\n# 2,http://h/d\n3,http://h/a", "http://h/a", "the first is line 2")
	checkList(t, "name,url\nx,http://h/a\n#old,http://h/c", "http://h/a >x", "the first is line 3")
	checkList(t, "run\tfastq_ftp\n#1\th.org/a", "ftp://h.org/a")
	checkOptions(t, Options{URLColumn: "image"}, "id,image\n#1,http://h/a", "http://h/a")
	checkOptions(t, Options{Base: "http://h/"}, "id,url\n#1,a\n#id,url", "http://h/a")
}

func TestHashWithoutAHeading(t *testing.T) {
	const want = "http://h/a >cat, http://h/b >bird"
	const first, last = "cat\thttp://h/a\n", "bird\thttp://h/b\n"
	checkList(t, `"#dog"`+"\thttp://h/c", "http://h/c >#dog")
	for _, comment := range []string{
		"#dog\thttp://h/c", "#http://h/c", "# http://h/c\tdog", "#\thttp://h/c", "#http://h/c\thttp://m/c", "# pets, from http://h/", "# see also, http://h/", "#name\tplace",
	} {
		checkList(t, first+comment+"\n"+last, want)
	}
}

func TestFurtherURLsOfARow(t *testing.T) {
	checkList(t, "url\ttitle\nhttp://h/a\tx\thttp://h/b", "http://h/a|http://h/b", "column 3 has no header")
	checkList(t, "url,\nhttp://h/a,http://h/b", "http://h/a|http://h/b", "column 2 has no header")
	checkList(t, "url\ttitle\nhttp://h/a\tx\thttp://m/a", "http://h/a|http://m/a")
	checkList(t, "url,mirror\nhttp://h/a,http://m/b", "http://h/a|http://m/b")
	checkList(t, "http://h/a\thttp://m/b", "http://h/a|http://m/b")

	const joined = "http://h/a?x=1;http://h/b?x=2"
	checkList(t, "id,url\n1,"+joined, joined, "part of the query string")
	checkOptions(t, Options{URLColumn: "url"}, "id,url\n1,"+joined, "http://h/a?x=1, http://h/b?x=2")
	for _, url := range []string{"http://h/a?x=1;y=2", "http://h/a?x=1;from=http://h/b", "http://h/a?http://h/b", "http://h/a;v=1?x=2;"} {
		checkList(t, "id,url\n1,"+url, url)
	}
}

func TestStrayQuotes(t *testing.T) {
	for _, text := range []string{
		"url\tnote\tmd5\nhttp://h/a\t\"Best of\tMD5HEX\nhttp://h/b\t12\"\tMD5HEX",
		"note\turl\tmd5\n\"Best of\thttp://h/a\tMD5HEX\n12\"\thttp://h/b\tMD5HEX",
		"url\tnote\tmd5\nhttp://h/a\t\"Best\" of\tMD5HEX\nhttp://h/b\t\"\tMD5HEX",
		"url\tnote\tmd5\tmore\nhttp://h/a\t\"Best\tMD5HEX\nhttp://h/b\t\tMD5HEX",
		"a\turl\tb\tmd5\n\"x\thttp://h/a\ty\"\tMD5HEX\n\thttp://h/b\t\tMD5HEX",
		// These quotes are those of a spreadsheet.
		"url\tnote\tmd5\nhttp://h/a\t\"see\nhttp://h/c\"\tMD5HEX\nhttp://h/b\t\"x\ty\"\tMD5HEX",
		"note\turl\tmd5\n\"two\nlines\"\thttp://h/a\tMD5HEX\n\"12\"\"\"\t\"http://h/b\"\tMD5HEX",
		"note,url,md5\n\"two\nlines\",http://h/a,MD5HEX\n\"x,y\",http://h/b,MD5HEX",
		"url,md5,note\nhttp://h/a,MD5HEX,\"see\nhttp://h/c, http://h/d, and more\nat home\"\nhttp://h/b,MD5HEX,",
		"url\tnote\tmd5\nhttp://h/a\t\"x\ny\tz\"\tMD5HEX\nhttp://h/b\t\tMD5HEX",
	} {
		checkList(t, text, "http://h/a md5:MD5HEX, http://h/b md5:MD5HEX")
	}
	for _, row := range []string{`http://h/a,"Best of`, `http://h/a,"Best, of" all`, `"http://h/a,x`} {
		checkOptions(t, Options{}, "url,note\n"+row+"\nhttp://h/b,12\"", "http://h/b !2")
	}
}

func TestUnescapedQuotes(t *testing.T) {
	for text, name := range map[string]string{
		`url,note,name|http://h/a,"a, b",5" disk`:               `5" disk`,
		`url,note,name|"http://h/a",5" disk,x`:                  "x",
		`url,note,name|"http://h/a","5" disk","x"`:              "x",
		`url,note,name|"http://h/a","5" disk, big","x"`:         "x",
		`url,note,name|"http://h/a","The "Best" of","x"`:        "x",
		`url,note,name|"http://h/a","The \"Best\" of","x"`:      "x",
		`url,note,name|"http://h/a",="007","x"`:                 "x",
		`url,note,name|http://h/a,"Best" of,"x"`:                "x",
		`url,name,note|http://h/a,x,"Best" of`:                  "x",
		`url,name,note|"http://h/a",5" disk`:                    `5" disk`,
		`url;name|"http://h/a" ; "x"`:                           "x",
		`"note, long","url","name" |"n","http://h/a","x"`:       "x",
		`"w, h",width ("),url,name|1,2,http://h/a,x`:            "x",
		"url\tname\tnote|http://h/a\t\"x \"\"1\"\"\"\t5\" disk": `x "1"`,
	} {
		checkList(t, strings.Replace(text, "|", "\n", 1), "http://h/a >"+name)
	}
}

func TestCommasWithoutAHeading(t *testing.T) {
	for _, line := range []string{
		"http://h/a.bin,b.bin", "http://h/a.bin;b", "http://h/a.tar.gz,dir/b.tgz,17", "http://h/get?id=1,b.pdf", "http://h/a,http://h/b", "b,http://h/a",
	} {
		checkList(t, line, line, "add a header such as url,name")
	}
	checkList(t, "http://h/a.bin, b.bin", "http://h/a.bin, >b.bin", "add a header such as url,name")
	for _, line := range []string{
		"http://h/a?x=1,2;3", "http://h/w_100,h_200/a.jpg", "http://h/Smith,John.pdf", "http://h/1.5,2.5.png", "http://h/a.jpg,w=100",
		"http://h/a.do;jsessionid=1F", "http://h/map?box=1.5,2.5", "http://h/a?f=x,y&name=b.pdf", "http://h.org/a,b", "http://h/iiif/0,0,9,9/full/a.jpg",
	} {
		checkList(t, line, line)
	}
	checkList(t, "url\nhttp://h/a.js,b.js", "http://h/a.js,b.js")
	checkList(t, "http://h/a.js,b.js\tc.js", "http://h/a.js,b.js >c.js")
}

func TestPartsMakeTheWholeList(t *testing.T) {
	const rows = 2*partSize + 10
	for name, tc := range map[string]struct {
		head, row, tail string
		parts           int
	}{
		"options":         {"", "http://h/a\n  out=b\n", "", 2},
		"invalid options": {"", "http://h/a\n  out=b\nhttp://h/c\n  what=d\n", "", 2},
		"JSON":            {`{"files": [`, `{"url": "http://h/a", "name": "b"},`, `"http://h/c"]}`, 2},
		"unreadable size": {"url,size\n", "http://h/a,5\n", "http://h/a,5 MB\n", 0},
	} {
		text := []byte(tc.head + strings.Repeat(tc.row, rows) + tc.tail)
		want, wantErr := Parse(text, Options{SkipInvalid: true})
		var taken []Entry
		parts := 0
		got, err := Parse(text, Options{SkipInvalid: true, Take: func(part List) {
			taken = append(taken, part.Entries...)
			parts++
		}})
		got.Entries = append(taken, got.Entries...)
		if err != nil || wantErr != nil || parts != tc.parts || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %d parts with %d entries (%v), want %d with the same %d (%v)", name, parts, len(got.Entries), err, tc.parts, len(want.Entries), wantErr)
		}
	}
}
