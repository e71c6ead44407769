package backendtest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// cutCases is the number of dropped-connection cases in each of the read and write tests.
const cutCases = 8

// coded returns err as an *errcode.Error, the type that the backend contract requires.
func coded(t *testing.T, err error) *errcode.Error {
	t.Helper()
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok || e.Code == errcode.Internal {
		t.Fatalf("got %v (%T), want an error with a code", err, err)
	}
	return e
}

func isMissing(e *errcode.Error) bool {
	return e.Code == errcode.SourceMissing || e.Status == http.StatusNotFound
}

func (p Place) testStat(t *testing.T) {
	_, keepsTimes := p.Files.(Folder)
	for _, size := range sizes {
		name := fmt.Sprint("stat/", size)
		want := noise(1, size)
		p.Files.Put(t, name, want, longAgo)
		info := p.stat(t, name)
		if info.Size != int64(size) || info.Dir || info.Precision <= 0 || info.ModTime.IsZero() != (p.NoVersions || p.Commits) ||
			(keepsTimes && !p.NoVersions && !info.ModTime.Equal(longAgo)) {
			t.Errorf("Stat(%q) = %+v", name, info)
		}
		r, got, err := p.read(t, p.at(name).Request())
		if err != nil || !bytes.Equal(got, want) {
			t.Fatalf("Open(%q): %d bytes, %v", name, len(got), err)
		}
		if r.Size != info.Size || r.Offset != 0 || r.Validator.Strong() == p.NoVersions || !r.Validator.Same(info.Validator) {
			t.Errorf("Open(%q) = %+v, but Stat = %+v", name, r, info)
		}
	}
}

func (p Place) testMissing(t *testing.T) {
	p.Files.Put(t, "missing/other", []byte("x"), longAgo)
	for _, name := range []string{"missing/file", "missing/folder/file"} {
		if _, err := p.Backend.Stat(t.Context(), p.at(name)); !isMissing(coded(t, err)) {
			t.Errorf("Stat(%q): %v", name, err)
		}
		if _, _, err := p.read(t, p.at(name).Request()); !isMissing(coded(t, err)) {
			t.Errorf("Open(%q): %v", name, err)
		}
	}
}

func (p Place) testRanges(t *testing.T) {
	for _, size := range []int64{5000, 600_001} {
		name := fmt.Sprint("ranges/", size)
		want := noise(2, int(size))
		p.Files.Put(t, name, want, longAgo)
		info := p.stat(t, name)
		for _, c := range [][2]int64{{0, 1}, {0, size}, {1, size - 2}, {size - 1, 1}, {size / 2, size}, {size / 3, content.UnknownSize}} {
			offset := c[0]
			length := c[1]
			end := size
			if length >= 0 {
				end = min(size, offset+length)
			}
			r, got, err := p.read(t, p.rangeOf(name, info, offset, length))
			if err != nil || !bytes.Equal(got, want[offset:end]) {
				t.Fatalf("%d bytes at %d of %d: got %d bytes, %v", length, offset, size, len(got), err)
			}
			if r.Offset != offset || r.Size != size || !r.Ranges {
				t.Errorf("%d bytes at %d of %d: %+v", length, offset, size, r)
			}
		}
	}
}

func (p Place) testNames(t *testing.T) {
	for _, name := range p.oddNames() {
		name = "names/" + name + "/" + name
		p.Files.Put(t, name, []byte(name), longAgo)
		if info := p.stat(t, name); info.Size != int64(len(name)) {
			t.Errorf("Stat(%q) = %+v", name, info)
		}
		if _, got, err := p.read(t, p.at(name).Request()); err != nil || string(got) != name {
			t.Errorf("Open(%q): %q, %v", name, got, err)
		}
	}
}

// testChanged checks what happens when a file is replaced between two range requests.
func (p Place) testChanged(t *testing.T) {
	const size = 300_000
	for name, next := range map[string]struct {
		size     int
		modified time.Time
	}{
		"changed/newer":      {size, longAgo.Add(time.Second)},
		"changed/older":      {size, longAgo.Add(-time.Second)},
		"changed/longer":     {size + 1, longAgo},
		"changed/shorter":    {size - 1, longAgo},
		"changed/very short": {10, longAgo.Add(time.Second)},
		"changed/empty":      {0, longAgo.Add(time.Second)},
	} {
		p.Files.Put(t, name, noise(3, size), longAgo)
		first := p.at(name).Request()
		first.Length = size / 2
		r, _, err := p.read(t, first)
		must(t, err)
		p.Files.Put(t, name, noise(4, next.size), next.modified)
		second, got, err := p.read(t, p.rangeOf(name, r.Info(), size/2, size/2))
		if p.Commits {
			if err != nil || !bytes.Equal(got, noise(3, size)[size/2:]) {
				t.Errorf("%s: got %d bytes that are not those of the first version, %v", name, len(got), err)
			}
		} else if err == nil {
			// An HTTP server may ignore the range and send the whole new file. In that case the response must show that
			// the version has changed.
			if second.Offset != 0 || (second.Size == r.Size && second.Validator.Same(r.Validator)) {
				t.Errorf("%s: %d bytes of the new version were delivered as a range of the old one", name, len(got))
			}
		} else if code := coded(t, err).Code; len(got) > 0 || (code != errcode.SourceChanged && code != errcode.OtherCopy && code != errcode.Range) {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
	}
}

// testGrowing checks that a file can be appended to while it is being read.
func (p Place) testGrowing(t *testing.T) {
	const name, size = "growing", 600_000
	want := noise(6, size+1000)
	p.Files.Put(t, name, want[:size], longAgo)
	req := p.at(name).Request()
	req.Whole = true
	req.Growing = true
	r, err := p.Backend.Open(t.Context(), req)
	must(t, err)
	defer func() { _ = r.Body.Close() }()
	file, err := os.OpenFile(filepath.Join(string(p.Files.(Folder)), name), os.O_WRONLY|os.O_APPEND, 0)
	must(t, err)
	_, err = file.Write(want[size:])
	must(t, errors.Join(err, file.Close()))
	if got, err := io.ReadAll(r.Body); err != nil || len(got) < size || !bytes.HasPrefix(want, got) {
		t.Errorf("got %d bytes, %v; want the first %d or more", len(got), err, size)
	}
}

// testRefusedLogin checks that a rejected password is not retried for other files, and that the rejection does not
// delay a login with the correct password.
func (p Place) testRefusedLogin(t *testing.T) {
	user, password, _ := place.BasicLogin(p.Root.Headers)
	if password == "" {
		t.Skip("the server needs no password")
	}
	p.Files.Put(t, "login/first", nil, longAgo)
	wrong := p
	wrong.Root.Headers = Login(user, password+"?")
	_, _, err := p.read(t, wrong.at("login/first").Request())
	refusal := coded(t, err)
	if refusal.Code != errcode.Login && refusal.Status != http.StatusUnauthorized {
		t.Fatalf("got %v, want a refused login", err)
	}
	p.Relay.CutAfter(0) // a request would end with another error
	_, _, err = p.read(t, wrong.at("login/second").Request())
	p.Relay.CutAfter(-1)
	if e := coded(t, err); e.Code != refusal.Code || !strings.HasPrefix(e.Message, refusal.Message) {
		t.Errorf("the second file: got %v, want %v", err, refusal)
	}
	p.stat(t, "login/first")
}

// testCutReads drops the connections at various points during a read. The read may recover or fail, but it must not
// return wrong data or a premature EOF, and the rest of the file must be readable afterwards.
func (p Place) testCutReads(t *testing.T) {
	const name, size = "cut/read", 400_000
	want := noise(5, size)
	p.Files.Put(t, name, want, longAgo)
	info := p.stat(t, name)
	random := rand.New(rand.NewPCG(1, 1))
	cuts := 0
	for n := range cutCases {
		offset := random.Int64N(size) * int64(n%2)
		budget := []int64{random.Int64N(600), random.Int64N(size - offset), size - offset - 1, size - offset + random.Int64N(600)}[n/2%4]
		p.Relay.CutAfter(budget)
		_, got, err := p.read(t, p.rangeOf(name, info, offset, size-offset))
		// Count only the cuts that happen well into the content. Do not require an error, because a backend that has
		// not yet seen the response may recover transparently.
		if p.Relay.disarm() && budget > size/10 {
			cuts++
		}
		if !bytes.HasPrefix(want[offset:], got) {
			t.Fatalf("cut after %d bytes: the %d bytes at %d are wrong", budget, len(got), offset)
		}
		offset += int64(len(got))
		if err == nil && offset != size {
			t.Fatalf("cut after %d bytes: the body ends at %d without an error", budget, offset)
		}
		if err == nil {
			continue
		}
		if e := coded(t, err); isMissing(e) || e.Code == errcode.SourceChanged {
			t.Errorf("cut after %d bytes is reported as %v", budget, e)
		}
		offset = min(offset, size-1)
		if _, got, err = p.read(t, p.rangeOf(name, info, offset, size-offset)); err != nil || !bytes.Equal(got, want[offset:]) {
			t.Fatalf("cut after %d bytes: resuming at %d gives %d bytes, %v", budget, offset, len(got), err)
		}
	}
	if cuts == 0 {
		t.Error("no content was cut: the backend does not connect through the relay")
	}
}
