package create

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit/internal/costtest"
	"godwit/internal/speedtest"
)

// filesOf returns the downloads of a list.
func filesOf(t *testing.T, list string, env map[string]string, flags ...string) (*getCommand, []*file) {
	t.Helper()
	c := newGetCommand(parse(t, getCmd, append([]string{"-i", "-", "--skip-invalid"}, flags...)...))
	c.App.Stdin = strings.NewReader(list)
	c.App.Lookup = func(name string) (string, bool) { return env[name], env[name] != "" }
	c.ssh.App = c.App
	if err := c.connector.loadCookies(); err != nil {
		t.Fatal(err)
	}
	if _, err := c.connector.loadServer(&c.source, c.both); err != nil {
		t.Fatal(err)
	}
	all, err := c.lists.readList(nil)
	if err != nil {
		t.Fatal(err)
	}
	return c, all
}

// TestSeriesChangesNoRequest compares the request for a line after each other line with that for the line alone.
func TestSeriesChangesNoRequest(t *testing.T) {
	speedtest.Slow(t)
	netrc := filepath.Join(t.TempDir(), "netrc")
	cookies := filepath.Join(t.TempDir(), "cookies")
	for path, text := range map[string]string{netrc: "machine a login n password p", cookies: "a\tFALSE\t/in/\tFALSE\t0\tk\tv\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	lines := []string{
		"http://a/1.bin", "http://a/in/2.bin", "https://b/3%20x.bin?q=1", "http://a/4.bin#100%", "http://u:p@a/5.bin",
		"http://a/6.bin\tsub/name", "http://a/7.bin\t/elsewhere/", "http://a/8.bin\ts3://bucket/key", "http://a/9.bin\thttp://m/9.bin",
		"http://a/10.bin\n  header=A: b", "http://a/11.bin\n  size=5", "ftp://a/12.bin", "ftp://b/13.bin", "s3://bucket/14.bin",
		"gs://bucket/15.bin", "file:///16.bin", "http://A:80/18.bin", "http://a/%zz", "http://a/17.bin\ts3://bucket/_godwit/x",
	}
	for name, tc := range map[string]struct {
		env   map[string]string
		flags []string
	}{
		"plain":   {},
		"netrc":   {env: map[string]string{"NETRC": netrc}},
		"cookies": {flags: []string{"--load-cookies", cookies}},
		"options": {flags: []string{"--user", "u:v", "--host-connections", "2", "--source-profile", "p", "--force-directories"}},
	} {
		single := map[string][]*file{}
		for _, line := range lines {
			_, single[line] = filesOf(t, line, tc.env, tc.flags...)
		}
		for line, alone := range single {
			for before, first := range single {
				if before == line {
					continue
				}
				// The first two lines begin a series, if their kind can have one.
				_, all := filesOf(t, before+"\n"+before+"\n"+line, tc.env, tc.flags...)
				if len(all) != len(first)+len(alone) {
					t.Fatalf("%s: %q after %q makes %d downloads, want %d", name, line, before, len(all)-len(first), len(alone))
				}
				if len(alone) == 0 {
					continue
				}
				got := proto.CloneOf(all[len(first)].request.Message())
				want := alone[0].request.Message()
				got.ListId = want.ListId // it follows from the first line
				if !proto.Equal(got, want) {
					t.Errorf("%s: after %q, got %v, want %v", name, before, got, want)
				}
			}
		}
	}
}

func liveHeap() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestMemoryOfALongList(t *testing.T) {
	const lines = 10_000
	t.Setenv("GOGC", "100") // leaves the collector alone
	list := strings.ReplaceAll(urlLines(lines), "\n", "\t/a/folder/with/a/long/path/that/no/line/keeps/\n")
	filesOf(t, list[:200], nil) // a process initializes much on first use
	held := liveHeap()
	before := costtest.Allocated()
	c, all := filesOf(t, list, nil)
	requests := c.downloader.lineRequests(all)
	costtest.Allocated().Since(before).Check(t, lines, costtest.Allocations{Count: 50, Bytes: 2800})
	each := (liveHeap() - held) / lines
	t.Logf("a line keeps %d bytes", each)
	if len(requests) != lines || each > 175 {
		t.Errorf("%d lines keep %d bytes each, want %d lines and at most 175", len(requests), each, lines)
	}
	runtime.KeepAlive([]any{list, all, requests})
}
