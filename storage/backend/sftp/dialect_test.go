package sftp_test

import (
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/errcode"
)

func (d *distant) lacks(name string) bool {
	_, err := os.Stat(filepath.Join(d.dir, name))
	return err != nil
}

// list returns the number of entries of a folder, and the code of its error.
func (d *distant) list(name string) (entries int, code errcode.Code) {
	for _, err := range d.client.List(d.t.Context(), d.at(name), backend.ListOptions{}) {
		if err != nil {
			return entries, codeOf(d.t, err)
		}
		entries++
	}
	return entries, ""
}

func TestStatusesForMissingParent(t *testing.T) {
	for _, status := range []sftptest.Status{sftptest.Denied, sftptest.Failure, sftptest.NoSuchPath} {
		withDistant(t, false, func(d *distant) {
			d.refuse = func(r sftptest.Request) sftptest.Status {
				if d.lacks(filepath.Dir(r.Path)) {
					return status
				}
				return sftptest.OK
			}
			names := []string{"a/b/c/1", "a/b/c/2", "a/b/d/3"}
			d.succeed(each(names, func(name string) error { return d.send(name, false) })...)
		})
	}
}

func TestFailureForMissingFolder(t *testing.T) {
	withDistant(t, false, func(d *distant) {
		d.put("broken/f%d", 1)
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if d.lacks(r.Path) || r.Path == "broken" {
				return sftptest.Failure
			}
			return sftptest.OK
		}
		for name, want := range map[string]errcode.Code{
			"a/":        errcode.SourceMissing,
			"a/b/":      errcode.SourceMissing,
			"broken/":   errcode.ListFailed,
			"broken/a/": errcode.ListFailed,
		} {
			if _, got := d.list(name); got != want {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	})
}

func TestEndsOfListings(t *testing.T) {
	type responses = []sftptest.Status // the last one repeats
	for name, c := range map[string]struct {
		responses responses
		entries   int
		code      errcode.Code
	}{
		"no names at the end":       {responses{sftptest.OK, sftptest.Blank}, 2, ""},
		"no names before the files": {responses{sftptest.Blank, sftptest.OK}, 2, ""},
		"no names at all":           {responses{sftptest.Blank}, 0, ""},
		"same names twice":          {responses{sftptest.Repeated, sftptest.Repeated, sftptest.EOF}, 100, ""},
		"same names for ever":       {responses{sftptest.Repeated}, 0, errcode.ListFailed},
		"no such file":              {responses{sftptest.NoSuchFile}, 0, errcode.SourceMissing}, // a broken link may cause it
		"a failure":                 {responses{sftptest.Failure}, 0, errcode.ListFailed},
		"a failure after files":     {responses{sftptest.OK, sftptest.Failure}, 0, errcode.ListFailed},
	} {
		withDistant(t, false, func(d *distant) {
			d.put("sub/f%d", 2)
			var asked atomic.Int32
			d.refuse = func(r sftptest.Request) sftptest.Status {
				if r.Type != "readdir" {
					return sftptest.OK
				}
				return c.responses[min(int(asked.Add(1)), len(c.responses))-1]
			}
			if entries, code := d.list("sub/"); entries != c.entries || code != c.code {
				t.Errorf("%s: %d entries and %q, want %d and %q", name, entries, code, c.entries, c.code)
			}
		})
	}
}

func TestEndsOfFiles(t *testing.T) {
	for _, c := range []struct {
		status    sftptest.Status
		size, end int
		whole     bool
	}{
		{sftptest.Blank, 0, 0, true},
		{sftptest.Blank, 10, 10, true},
		{sftptest.Blank, 300_000, 300_000, true},
		{sftptest.Blank, 100_000, 32 << 10, false},
		{sftptest.Failure, 0, 0, false},
		{sftptest.Failure, 10, 10, true},
		{sftptest.Failure, 300_000, 300_000, true},
		{sftptest.Failure, 100_000, 32 << 10, false},
	} {
		withDistant(t, false, func(d *distant) {
			d.refuse = func(r sftptest.Request) sftptest.Status {
				if r.Type == "read" && r.Offset >= int64(c.end) {
					return c.status
				}
				return sftptest.OK
			}
			if err := d.download(pattern(c.size)); (err == nil) != c.whole {
				t.Errorf("%+v: got %v", c, err)
			}
		})
	}
}

func TestServerThatCannotReadAcrossTheEnd(t *testing.T) {
	for _, status := range []sftptest.Status{sftptest.EOF, sftptest.Blank, sftptest.Failure} {
		for _, size := range []int{1, 32 << 10, 300_000} {
			withDistant(t, false, func(d *distant) {
				d.refuse = func(r sftptest.Request) sftptest.Status {
					if r.Type == "read" && r.Offset+r.Length > int64(size) {
						return status
					}
					return sftptest.OK
				}
				d.succeed(d.download(pattern(size)))
			})
		}
	}
}

// The code for a refused range makes a transfer start over.
func TestServerThatCannotSeek(t *testing.T) {
	withDistant(t, false, func(d *distant) {
		d.refuse = func(r sftptest.Request) sftptest.Status {
			return map[string]sftptest.Status{"read": sftptest.Unsupported}[r.Type]
		}
		rest := d.at(d.put("f%d", 1)[0]).Request()
		rest.Offset = 1
		r, err := d.client.Open(d.t.Context(), rest)
		d.succeed(err)
		defer r.Body.Close()
		if _, err := io.ReadAll(r.Body); !errcode.Has(err, errcode.Range) {
			t.Errorf("got %v", err)
		}
	})
}

func TestIdleConnectionsCountAsTransfers(t *testing.T) {
	withDistant(t, false, func(d *distant) {
		d.client.Close()
		d.LikeProFTPD.Store(true)
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if r.Type == "open" && d.OpenConnections() > 1 {
				return sftptest.Denied
			}
			return sftptest.OK
		}
		getAlone := func(name string) error { return d.get(d.t.Context(), name, backend.SmallFile+1, []byte(name)) }
		d.succeed(each(d.put("f%d", 6), getAlone)...)
	})
}
