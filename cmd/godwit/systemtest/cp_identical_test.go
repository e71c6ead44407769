//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/transfer/errcode"
)

// TestIdenticalDestination copies onto a file of another writer. Both versions of the source have its size.
func TestIdenticalDestination(t *testing.T) {
	speedtest.Full(t)
	world := newRouteWorld(t)
	small := routeSizes[0]
	large := routeSizes[1]
	for _, r := range []route{
		{command: "cp", backend: "folder", size: large},
		{command: "cp", backend: "folder", size: small, way: detached},
		{command: "put", backend: "folder", destination: "s3", size: large, way: byService},
		{command: "put", backend: "folder", destination: "az", size: small},
		{command: "put", backend: "folder", destination: "gs", size: small},
		{command: "put", backend: "folder", destination: "sftp", size: small, way: byService},
		{command: "put", backend: "folder", destination: "ftp", size: small},
		{command: "put", backend: "folder", destination: "webdav", size: small},
		{command: "cp", backend: "s3", destination: "s3", size: small},
		{command: "cp", backend: "s3", destination: "sftp", size: small},
		{command: "cp", backend: "sftp", destination: "ftp", size: small},
		{command: "cp", backend: "sftp", size: small},
		{command: "cp", backend: "http", size: small},
	} {
		t.Run(fmt.Sprint(r), func(t *testing.T) {
			p := world.trip(t, &fault{sameSecond: true}, r)
			p.modified = time.Now().Add(-time.Hour)
			p.later.Store(true)
			p.put(p.old(), p.modified)
			writeDated(t, p.to+"/"+routeFile, "", p.modified)
			p.replaceCopy()
			expect := func(step string, want errcode.Code, options ...string) {
				t.Helper()
				args := slices.Concat([]string{r.command, p.source + routeFile, p.target}, options)
				if r.backend == "folder" {
					args[1] = p.path()
				}
				if r.backend == "sftp" || r.destination == "sftp" { // the test server could be a mailbox
					args = append(args, "--sftp-mode=files")
				}
				exit, output := p.work(args...)
				if code := codeOfCommand(exit, output); code != want || p.result() != "new" {
					t.Fatalf("%s: code %q, want %q; the destination is %s\n%s", step, code, want, p.result(), output)
				}
			}
			expect("different file", errcode.DestExists)
			p.edit()
			expect("lock", errcode.DestExists, "--if-exists=fail")
			expect("identical file", "")
			expect("identical file again", "")
			expect("lock after a comparison", errcode.DestExists, "--if-exists=fail")
			p.put(p.old(), p.modified.Add(2*time.Minute))
			expect("changed source", errcode.DestExists)
		})
	}
}

func TestIdenticalDestinationInOtherSituations(t *testing.T) {
	playSituations(t, []situation{
		{name: "empty file", before: "a= s3://one/a=", commands: "put a s3://one/a"},
		{name: "several files", before: "a=1 b=2 to/a=1", commands: "cp a b to/", after: "a=1 b=2 to/a=1 to/b=2"},
		{name: "new time", before: "a=1", commands: "cp a s3://one/a; + a=1; cp a s3://one/a", after: "a=1 s3://one/a=1"},
		{name: "right checksum", before: "a=1 b=1", commands: "cp a b --checksum md5:c4ca4238a0b923820dcc509a6f75849b"},
		{name: "wrong checksum", before: "a=1 b=1", commands: "cp a b --checksum md5:c81e728d9d4c2f636f067f89cc14862c", code: 5},
		{name: "longer file", before: "a=1 b=11", commands: "cp a b", code: 5},
		{name: "link to the source", before: "a=1 b->a", commands: "cp a b", code: 5},
		{name: "get", before: "s3://one/a=1 a=1", commands: "get s3://one/a a", code: 5},
		{name: "repeated with an ID", before: "a=1 b=1", commands: "cp a b --id x; cp a b --id x"},
		{name: "repeated with an ID to a bucket", before: "a=1 s3://one/a=1", commands: "put a s3://one/a --id x; put a s3://one/a --id x"},
		{name: "new source with an ID", before: "a=1 b=1", commands: "cp a b --id x; + a=2; cp a b --id x", after: "a=2 b=1", code: 5},
		{name: "new destination with an ID", before: "a=1 b=1", commands: "cp a b --id x; + b=2; cp a b --id x", after: "a=1 b=2", code: 5},
		{name: "own copy with fail", before: "a=1", commands: "cp a b; cp a b --if-exists fail", after: "a=1 b=1"},
	})
}

func TestIdenticalStandardInput(t *testing.T) {
	w := newCopyWorld(t)
	w.putObject("one/a", []byte("1"), http.Header{})
	data := t.TempDir()
	for _, c := range []struct {
		input, options string
		want           int
	}{{"1", "", 0}, {"2", "", 5}, {"1", "--if-exists=fail", 5}} {
		var output lockedBuffer
		args := append(strings.Fields("put - s3://one/a "+c.options), "--data-dir", data)
		if code := run(t.Context(), args, strings.NewReader(c.input), &output, &output); code != c.want {
			t.Errorf("%+v: exit code %d\n%s", c, code, output.String())
		}
	}
}

// Another writer creates the object after the check for a free name.
func TestIdenticalDestinationAppearsDuringTheCopy(t *testing.T) {
	for content, want := range map[string]int{"1": 0, "2": 5} {
		w := newCopyWorld(t)
		t.Chdir(t.TempDir())
		w.addState(t, []string{"a=1", "s3://one/a=" + content})
		w.s3.SetFaults(func(call s3test.Call) s3test.Fault {
			if call.Op == "HeadObject" && call.N == 1 {
				return s3test.Fault{Status: http.StatusNotFound, Code: "NoSuchKey"}
			}
			return s3test.Fault{}
		})
		w.godwit(t, want, "cp", "a", "s3://one/a")
	}
}
