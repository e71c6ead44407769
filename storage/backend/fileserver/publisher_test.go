package fileserver_test

import (
	"context"
	"errors"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"godwit/storage"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

const (
	source = "0123456789"
	// other has the size of the source.
	other = "abcdefghij"

	// Released versions have stored sessions with such names, and left such files.
	partName = ".f.abcdefgh2345.godwit-part"
	oldName  = ".f.abcdefgh2345.godwit-old"
)

var protocols = map[string]fileserver.Traits{"sftp": likeSFTP, "ftp": likeFTP, "webdav": likeWebDAV}

type (
	files  = map[string]string
	faults = map[string]fault
)

func newServer(traits fileserver.Traits, stored files) *server {
	s := &server{traits: traits, files: map[string][]byte{}}
	for name, text := range stored {
		s.files[name] = []byte(text)
	}
	return s
}

func (s *server) expect(t *testing.T, want files) {
	t.Helper()
	if !maps.EqualFunc(s.files, want, func(got []byte, want string) bool { return string(got) == want }) {
		t.Errorf("the server has %q, want %q, after %q", s.files, want, s.log)
	}
}

// newUpload returns an upload of source to the file "f", with an open session.
func newUpload() *upload.Upload {
	u := &upload.Upload{URL: "sftp://host/f", Size: int64(len(source))}
	u.Session.URL = "sftp://host/" + partName
	u.Open = func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(source[offset : offset+length])), nil
	}
	return u
}

func store(name, text string) func(*server) {
	return func(s *server) { s.files[name] = []byte(text) }
}

func take(name string) func(*server) {
	return func(s *server) { delete(s.files, name) }
}

// scenario is an upload to a server with faults, and its outcome.
type scenario struct {
	name string
	// only lists the protocols that the scenario applies to; "" stands for all.
	only string

	replace, repeatUnsafe bool
	keepsFiles, unsized   bool
	folder                string
	before                files
	faults                faults

	code  errcode.Code
	after files
	sent  int
}

// play runs the scenarios for each protocol. It calls the function scenarios each time, because
// faults have state.
func play(t *testing.T, inPlace bool, scenarios func() []scenario) {
	for protocol, traits := range protocols {
		for _, c := range scenarios() {
			applies := c.only == "" || slices.Contains(strings.Fields(c.only), protocol)
			if !applies || (inPlace && traits.Resume == fileserver.ResumeNever) {
				continue
			}
			t.Run(protocol+"/"+c.name, func(t *testing.T) {
				s := newServer(traits, c.before)
				s.keepsFiles = c.keepsFiles
				s.unsized = c.unsized
				s.folder = c.folder
				s.faults = c.faults
				u := newUpload()
				u.Replace = c.replace
				u.Outgoing.RepeatUnsafe = c.repeatUnsafe
				if inPlace {
					u.Outgoing.InPlace = true
					u.Session.URL = ""
					_, u.Session.Exposed = c.before["f"]
				}
				code := s.run(t.Context(), u)
				if code != c.code || s.sent != c.sent {
					t.Errorf("code %q after %d bytes, want %q after %d: %q", code, s.sent, c.code, c.sent, s.log)
				}
				s.expect(t, c.after)
			})
		}
	}
}

func TestResume(t *testing.T) {
	play(t, false, func() []scenario {
		return []scenario{{
			name:   "short partial file",
			only:   "sftp ftp",
			before: files{partName: source[:4]},
			after:  files{"f": source},
			sent:   6,
		}, {
			name:   "a full size proves nothing",
			only:   "webdav",
			before: files{partName: other},
			after:  files{"f": source},
			sent:   10,
		}, {
			name:   "foreign partial file",
			only:   "sftp ftp",
			before: files{partName: other[:4]},
			code:   errcode.SessionLost,
			after:  files{partName: other[:4]},
		}, {
			name:   "changed tail",
			only:   "sftp ftp",
			before: files{partName: "012x"},
			code:   errcode.SessionLost,
			after:  files{partName: "012x"},
		}, {
			name:   "partial file longer than the source",
			only:   "sftp ftp",
			before: files{partName: source + "x"},
			code:   errcode.SessionLost,
			after:  files{partName: source + "x"},
		}, {
			name:   "unreadable and not synced",
			only:   "sftp",
			before: files{partName: source[:4]},
			faults: faults{"read": refuse},
			code:   errcode.SessionLost,
			after:  files{partName: source[:4]},
		}, {
			name:   "the server replaces what it had with zeros",
			only:   "sftp ftp",
			before: files{partName: source[:4]},
			faults: faults{"write": then(store(partName, "\x00\x00\x00\x00456789"))},
			code:   errcode.SessionLost,
			after:  files{partName: "\x00\x00\x00\x00456789"},
			sent:   6,
		}, {
			name:   "the server does not open a file twice",
			only:   "sftp ftp",
			before: files{partName: ""},
			faults: faults{"write": refuse},
			code:   errcode.SessionLost,
			after:  files{partName: ""},
		}, {
			name:   "the server refuses to write",
			faults: faults{"write": refuse},
			code:   errcode.Status,
		}}
	})
}

func TestCheck(t *testing.T) {
	play(t, false, func() []scenario {
		return []scenario{{
			name:   "bytes are lost",
			faults: faults{"write": then(store(partName, source[:9]))},
			code:   errcode.SessionLost,
			after:  files{partName: source[:9]},
			sent:   10,
		}, {
			name:   "all bytes are lost",
			faults: faults{"write": then(store(partName, ""))},
			code:   errcode.SessionLost,
			after:  files{partName: ""},
			sent:   10,
		}, {
			name:    "no size",
			unsized: true,
			after:   files{"f": source},
			sent:    10,
		}, {
			name:    "no size, and bytes are lost",
			only:    "webdav",
			unsized: true,
			faults:  faults{"write": then(store(partName, source[:9]))},
			code:    errcode.SessionLost,
			after:   files{partName: source[:9]},
			sent:    10,
		}, {
			name:    "no size, and bytes are added",
			only:    "webdav",
			unsized: true,
			faults:  faults{"write": then(store(partName, source+"x"))},
			code:    errcode.SessionLost,
			after:   files{partName: source + "x"},
			sent:    10,
		}, {
			name:   "the server takes the temporary file",
			faults: faults{"write": then(take(partName))},
			code:   errcode.MaybeDuplicate,
			sent:   10,
		}}
	})
}

func TestRename(t *testing.T) {
	loseReplyAnd := func(change func(*server)) fault {
		return nth(1, func(s *server, execute func() error) error {
			defer change(s)
			return loseReply(s, execute)
		})
	}
	play(t, false, func() []scenario {
		return []scenario{{
			name:   "the request is lost",
			faults: faults{"rename": nth(1, loseRequest)},
			after:  files{"f": source},
			sent:   10,
		}, {
			name:   "the reply is lost",
			faults: faults{"rename": nth(1, loseReply)},
			after:  files{"f": source},
			sent:   10,
		}, {
			name:   "the reply is lost and the file is taken",
			faults: faults{"rename": loseReplyAnd(take("f"))},
			code:   errcode.MaybeDuplicate,
			sent:   10,
		}, {
			name:         "a taken file is sent again on request",
			repeatUnsafe: true,
			faults:       faults{"rename": loseReplyAnd(take("f"))},
			after:        files{"f": source},
			sent:         20,
		}, {
			name:   "the reply is lost and another file of that size is there",
			faults: faults{"rename": loseReplyAnd(store("f", other))},
			code:   errcode.DestExists,
			after:  files{"f": other},
			sent:   10,
		}, {
			name:    "an unreadable file is not taken for its replacement",
			replace: true,
			faults:  faults{"rename": loseReplyAnd(store("f", other)), "read": refuse},
			after:   files{"f": source},
			sent:    20,
		}, {
			name:   "a file appears",
			faults: faults{"write": then(store("f", other))},
			code:   errcode.DestExists,
			after:  files{"f": other, partName: source},
			sent:   10,
		}, {
			name:       "a file appears at the last moment",
			keepsFiles: true,
			faults:     faults{"lookup f": nth(1, then(store("f", other)))},
			code:       errcode.DestExists,
			after:      files{"f": other, partName: source},
			sent:       10,
		}, {
			name:   "the server does not tell whether a file exists",
			before: files{"f": other},
			faults: faults{"lookup f": refuse},
			code:   errcode.Status,
			after:  files{"f": other, partName: source},
			sent:   10,
		}, {
			name:    "a folder is never replaced",
			replace: true,
			folder:  "f",
			code:    errcode.Status,
			after:   files{partName: source},
			sent:    10,
		}, {
			name:    "a file is replaced",
			replace: true,
			before:  files{"f": other},
			after:   files{"f": source},
			sent:    10,
		}}
	})
}

// Each rename that replaces a file in steps fails in each way. The old content must never be lost.
func TestReplaceInSteps(t *testing.T) {
	play(t, false, func() []scenario {
		all := []scenario{
			{name: "no fault"},
			{name: "lost reply to moving aside", faults: faults{"rename f old": nth(1, loseReply)}},
			{name: "lost request to rename", faults: faults{"rename part f": nth(2, loseRequest)}},
			{name: "lost reply to the rename", faults: faults{"rename part f": nth(2, loseReply)}},
			{
				name:   "moving aside is refused",
				faults: faults{"rename f old": refuse},
				code:   errcode.UploadRename,
				after:  files{"f": other, partName: source},
			},
			{
				name:   "the rename is refused",
				faults: faults{"rename part f": refuse},
				code:   errcode.UploadRename,
				after:  files{"f": other, partName: source},
			},
			{
				name:   "moving back is refused",
				faults: faults{"rename part f": refuse, "rename old f": refuse},
				code:   errcode.UploadRename,
				after:  files{oldName: other, partName: source},
			},
			{
				name:   "the temporary file is taken",
				faults: faults{"attributes": then(take(partName)), "rename old f": refuse},
				code:   errcode.MaybeDuplicate,
				after:  files{"f": other},
			},
		}
		for i := range all {
			c := &all[i]
			c.only = "sftp ftp"
			c.replace = true
			c.keepsFiles = true
			c.before = files{"f": other}
			c.sent = 10
			if c.code == "" {
				c.after = files{"f": source}
			}
		}
		return all
	})
}

func TestInPlace(t *testing.T) {
	play(t, true, func() []scenario {
		return []scenario{{
			name:   "the beginning is there",
			before: files{"f": source[:4]},
			after:  files{"f": source},
			sent:   6,
		}, {
			name:   "an empty file is there",
			before: files{"f": ""},
			after:  files{"f": source},
			sent:   10,
		}, {
			name:   "the reply is lost",
			faults: faults{"write": nth(1, loseReply)},
			after:  files{"f": source},
			sent:   10,
		}, {
			name:   "another file is there",
			before: files{"f": other[:4]},
			code:   errcode.UploadIncomplete,
			after:  files{"f": other[:4]},
		}, {
			name:    "another file is replaced",
			replace: true,
			before:  files{"f": other[:4]},
			after:   files{"f": source},
			sent:    10,
		}, {
			name:   "the server does not resume",
			before: files{"f": source[:4]},
			faults: faults{"write": nth(1, refuse)},
			after:  files{"f": source},
			sent:   10,
		}, {
			name:   "the server does not open the file again",
			before: files{"f": source[:4]},
			faults: faults{"write": refuse},
			code:   errcode.UploadIncomplete,
			after:  files{"f": source[:4]},
		}, {
			name:   "the beginning is taken after it was compared",
			before: files{"f": source[:4]},
			faults: faults{"read": then(take("f"))},
			code:   errcode.MaybeDuplicate,
		}, {
			name:   "the complete file is taken",
			faults: faults{"write": then(take("f"))},
			sent:   10,
		}, {
			name:   "a file appears at the last moment",
			only:   "sftp",
			faults: faults{"lookup f": nth(1, then(store("f", other)))},
			code:   errcode.DestExists,
			after:  files{"f": other},
		}, {
			name:   "no exclusive creation",
			only:   "sftp",
			faults: faults{"write": nth(1, refuse)},
			after:  files{"f": source},
			sent:   10,
		}, {
			name:   "bytes are lost",
			faults: faults{"write": then(store("f", source[:9]))},
			code:   errcode.UploadIncomplete,
			after:  files{"f": source[:9]},
			sent:   10,
		}}
	})
}

func TestInPlaceRemovesFileOfChangedSource(t *testing.T) {
	s := newServer(likeSFTP, nil)
	u := newUpload()
	u.Outgoing.InPlace = true
	u.Session.URL = ""
	u.Open = func(context.Context, int64, int64) (io.ReadCloser, error) {
		changed := iotest.ErrReader(errcode.Errorf(errcode.SourceChanged, "changed"))
		return io.NopCloser(io.MultiReader(strings.NewReader(source[:4]), changed)), nil
	}
	if code := s.run(t.Context(), u); code != errcode.SourceChanged {
		t.Errorf("code %q", code)
	}
	s.expect(t, nil)
}

func TestSyncedBytesAreKept(t *testing.T) {
	traits := likeSFTP
	traits.Syncs = true
	for stored, want := range map[string]int64{
		"xxxx45": 6, // synced bytes are not read again
		"xxxx4x": 5,
		"01x":    2, // the file has lost synced bytes, so none are trusted
	} {
		s := newServer(traits, files{partName: stored})
		u := newUpload()
		u.Session.Synced = 4
		found, f := fileserver.Publisher{NewConn: s.newConn}.FindSession(t.Context(), u)
		if f != nil || found.Offset != want {
			t.Errorf("%q: offset %d, want %d: %+v", stored, found.Offset, want, f)
		}
	}
}

// A resumed attempt has completed the file, and has ended before it saw that the server had replaced
// the earlier bytes with zeros.
func TestCompleteFileIsCheckedAfterInterruption(t *testing.T) {
	large := strings.Repeat(source, 110_000) // more than is compared at the end
	for _, traits := range []fileserver.Traits{likeSFTP, likeFTP} {
		s := newServer(traits, files{partName: "\x00" + large[1:]})
		u := newUpload()
		u.Size = int64(len(large))
		u.Session.Synced = u.Size
		u.Open = func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
			return io.NopCloser(strings.NewReader(large[offset : offset+length])), nil
		}
		if code := s.run(t.Context(), u); code != errcode.SessionLost {
			t.Errorf("code %q after %q", code, s.log)
		}
	}
}

// Each operation costs at least one round trip.
func TestOperationsOfNewFile(t *testing.T) {
	want := []string{"write part", "lookup part", "attributes part", "lookup f", "rename part f"}
	for protocol, traits := range protocols {
		s := newServer(traits, nil)
		if code := s.run(t.Context(), newUpload()); code != "" || !slices.Equal(s.log, want) {
			t.Errorf("%s: code %q after %q", protocol, code, s.log)
		}
	}
}

func TestOpenSession(t *testing.T) {
	s := newServer(likeSFTP, nil)
	p := fileserver.Publisher{NewConn: s.newConn}
	u := newUpload()
	opened, f := p.OpenSession(t.Context(), u)
	if f != nil || !regexp.MustCompile(`^sftp://host/\.f\.[a-z2-7]{12}\.godwit-part$`).MatchString(opened.URL) {
		t.Errorf("session %q, %+v", opened.URL, f)
	}
	u.Outgoing.InPlace = true
	opened, f = p.OpenSession(t.Context(), u)
	if f != nil || opened.URL != "" {
		t.Errorf("in place: session %q, %+v", opened.URL, f)
	}
	s.expect(t, nil)
	s.files["f"] = nil
	if _, f := p.OpenSession(t.Context(), u); f == nil || f.Err.Code != errcode.DestExists {
		t.Errorf("with an existing file: %+v", f)
	}
}

func TestDiscard(t *testing.T) {
	for protocol, traits := range protocols {
		s := newServer(traits, files{"f": other, partName: source[:4]})
		p := fileserver.Publisher{NewConn: s.newConn}
		u := newUpload()
		s.faults = faults{"remove": refuse}
		if e := p.Discard(t.Context(), u, u.Session.URL); e == nil {
			t.Errorf("%s: a refusal is no error", protocol)
		}
		s.faults = nil
		for _, session := range []string{u.Session.URL, u.Session.URL, "", u.URL} {
			if e := p.Discard(t.Context(), u, session); e != nil {
				t.Errorf("%s, session %q: %v", protocol, session, e)
			}
		}
		s.expect(t, files{"f": other})
	}
}

func TestStaleOwnerChangesNothing(t *testing.T) {
	var stale error
	ctx := storage.WithPrecondition(t.Context(), func() error { return stale })
	s := newServer(likeSFTP, nil)
	s.faults = faults{"lookup f": then(func(*server) { stale = errors.New("the lease has ended") })}
	u := newUpload()
	if code := s.run(ctx, u); code != errcode.StoreUnavailable {
		t.Errorf("code %q", code)
	}
	if e := (fileserver.Publisher{NewConn: s.newConn}).Discard(ctx, u, u.Session.URL); e == nil {
		t.Error("Discard succeeded")
	}
	s.expect(t, files{partName: source})
}
