package ftp

import (
	"bufio"
	"strings"
	"testing"
	"time"
)

func parseReply(text string) (*reply, error) {
	return readReply(bufio.NewReader(strings.NewReader(text)))
}

func TestReadReply(t *testing.T) {
	for text, want := range map[string]string{
		"200 ok\r\n":                            "200 ok",
		"633 sealed\r\n":                        "633 sealed",
		"200\n":                                 "200",
		"\r\nbanner\r\n220 ready\r\n":           "220 ready",
		"230-a\r\n b\r\n230-c\r\n230 d\r\n":     "230 a b c d",
		"220-a\r\n550 users\r\n220 b\r\n":       "220 a users b",
		"220-a\r\n230 b\r\n":                    "220 a b",
		"550 \x1b[2Jgone\r\n":                   "550 ",
		"220-unfinished\r\n":                    "EOF",
		"SSH-2.0-OpenSSH\r\n":                   "not an FTP server",
		strings.Repeat("220-more\r\n", 100_000): "reply exceeds",
	} {
		r, err := parseReply(text)
		if err == nil {
			err = r
		}
		if !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\x1b") {
			t.Errorf("%.40q is read as %q, want %q", text, err, want)
		}
	}
}

func TestValuesOfReplies(t *testing.T) {
	line := func(text string) *reply { return &reply{code: codeOK, lines: []string{text}} }
	for text, want := range map[string]int{
		"Passive (|||6446|)": 6446, "(!!!21!)": 21, "(10,0,0,1,4,1).": 1025, "=10,0,0,1,4,1": 1025, "(10, 0, 0, 1, 4, 1)": 1025,
		"(|||65536|)": 0, "(10,0,0,1,256,1)": 0, "(10,0,0,1,4,1000)": 0, "(1,2,3)": 0,
	} {
		if got := line(text).port(); got != want {
			t.Errorf("the port of %q is %d, want %d", text, got, want)
		}
	}
	for text, want := range map[string]string{`"/a" is it`: "/a", `it is "/a""b"`: `/a"b`, `"/a`: "", "/a": ""} {
		if got := line(text).folder(); got != want {
			t.Errorf("the folder of %q is %q, want %q", text, got, want)
		}
	}
	if got := line("20200102030405.678").modified(); !got.Equal(time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC)) {
		t.Errorf("the time is %v", got)
	}
	if got := line("191000102030405").modified(); !got.IsZero() {
		t.Errorf("the year 19100 is %v", got)
	}
	size := line("12 bytes").size()
	wrapped := line("-5").size()
	if size != 12 || wrapped >= 0 {
		t.Errorf("the sizes are %d and %d", size, wrapped)
	}
	if got := line("Opening a (1 bytes).bin (600 bytes).").announced(); got != 600 {
		t.Errorf("%d bytes are announced", got)
	}
}

func FuzzReply(f *testing.F) {
	f.Add("150 Opening BINARY mode data connection for a (1).bin (600000 bytes).\r\n")
	f.Add("211-Features\r\n MDTM\r\n229 (|||1|) \"a\"\"b\"\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := parseReply(text)
		if err != nil {
			return
		}
		_ = r.folder()
		_ = r.modified()
		_ = r.offers("MDTM")
		if r.class() < preliminary || r.class() > permanentFailure || r.port() > 65535 || r.size() < -1 || r.announced() < -1 || strings.ContainsAny(r.Error(), "\r\n") {
			t.Errorf("%q is read as %+v", text, *r)
		}
	})
}
