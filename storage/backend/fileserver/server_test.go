package fileserver_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"net/url"
	"strings"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// The traits of the servers in these tests are those of the three protocols.
var (
	likeSFTP   = fileserver.Traits{Resume: fileserver.ResumeVerified, CreatesExclusively: true, ZeroMayBeUnknown: true}
	likeFTP    = fileserver.Traits{Resume: fileserver.ResumeAtSize, VagueRefusals: true}
	likeWebDAV = fileserver.Traits{Resume: fileserver.ResumeNever, Overwrites: true, ReadUnsized: true}
)

var (
	errCut     = errcode.Errorf(errcode.Reset, "the connection broke")
	errDenied  = &fileserver.Refusal{Err: fs.ErrPermission}
	errMissing = &fileserver.Refusal{Err: fs.ErrNotExist}
)

// server is a file server in memory, and the Conn to it.
type server struct {
	traits fileserver.Traits
	files  map[string][]byte
	// folder is the name of its only folder.
	folder string
	// keepsFiles means that a rename never replaces a file. unsized means that files have no size.
	keepsFiles, unsized bool
	// faults handle the operations whose line in the log has the key as a prefix.
	faults map[string]fault
	// log has a line for each operation, such as "rename part f". sent counts the bytes written.
	log  []string
	sent int

	ctx     context.Context
	upload  *upload.Upload
	partial string
}

// fault handles an operation, which it may execute.
type fault func(s *server, execute func() error) error

func refuse(*server, func() error) error { return errDenied }

func loseRequest(*server, func() error) error { return errCut }

func loseReply(_ *server, execute func() error) error {
	_ = execute()
	return errCut
}

// then changes the server after an operation.
func then(change func(*server)) fault {
	return func(s *server, execute func() error) error {
		defer change(s)
		return execute()
	}
}

// nth applies a fault to the nth operation that it is asked about, starting at 1.
func nth(n int, f fault) fault {
	return func(s *server, execute func() error) error {
		n--
		if n != 0 {
			return execute()
		}
		return f(s, execute)
	}
}

func (s *server) do(line string, execute func() error) error {
	line = strings.NewReplacer(partName, "part", oldName, "old").Replace(line)
	s.log = append(s.log, line)
	for prefix, handle := range s.faults {
		if strings.HasPrefix(line, prefix) {
			return handle(s, execute)
		}
	}
	return execute()
}

func (s *server) newConn(ctx context.Context, u *upload.Upload, partial string) (fileserver.Conn, *errcode.Error) {
	s.ctx = ctx
	s.upload = u
	s.partial = partial
	return s, nil
}

func nameOf(raw string) string {
	u, _ := url.Parse(raw)
	return strings.TrimPrefix(u.Path, "/")
}

func (s *server) Names() (destination, partial string) {
	return nameOf(s.upload.URL), nameOf(s.partial)
}

func (s *server) Traits() fileserver.Traits { return s.traits }

func (s *server) Lookup(name string) (there fileserver.Entry, err error) {
	err = s.do("lookup "+name, func() error {
		data, exists := s.files[name]
		there.Dir = name == s.folder
		there.Exists = exists || there.Dir
		there.Missing = !there.Exists
		there.Size = int64(len(data))
		if s.unsized {
			there.Size = content.UnknownSize
		}
		return nil
	})
	if errors.Is(err, errDenied) {
		return fileserver.Entry{}, nil
	}
	return there, err
}

func (s *server) Read(name string, from, _ int64) (r io.ReadCloser, err error) {
	err = s.do("read "+name, func() error {
		data, exists := s.files[name]
		if !exists {
			return errMissing
		}
		r = io.NopCloser(bytes.NewReader(data[min(from, int64(len(data))):]))
		return nil
	})
	return r, err
}

func (s *server) Write(name string, opts fileserver.WriteOptions) (written fileserver.Written, err error) {
	if opts.Offset > 0 && opts.Offset == s.upload.Size {
		return written, nil
	}
	if e := upload.MayChange(s.ctx); e != nil {
		return written, e
	}
	err = s.do("write "+name, func() error {
		if _, exists := s.files[name]; exists && opts.Exclusive {
			return errDenied
		}
		written.Begun = true
		source, err := s.upload.Open(s.ctx, opts.Offset, s.upload.Size-opts.Offset)
		if err != nil {
			return err
		}
		rest, err := io.ReadAll(source)
		s.sent += len(rest)
		s.files[name] = append(s.files[name][:opts.Offset:opts.Offset], rest...)
		return err
	})
	return written, err
}

func (s *server) SetAttributes(name string, _, _ fileserver.Entry) error {
	return s.do("attributes "+name, func() error { return nil })
}

func (s *server) Rename(from, to string, _ fileserver.Overwrite) error {
	return s.do("rename "+from+" "+to, func() error {
		data, exists := s.files[from]
		_, taken := s.files[to]
		switch {
		case !exists && !s.traits.VagueRefusals:
			return errMissing
		case !exists, taken && s.keepsFiles:
			return errDenied
		}
		s.files[to] = data
		delete(s.files, from)
		return nil
	})
}

func (s *server) Remove(name string) error {
	return s.do("remove "+name, func() error {
		_, exists := s.files[name]
		delete(s.files, name)
		switch {
		case exists:
			return nil
		case s.traits.VagueRefusals:
			return errDenied
		}
		return errMissing
	})
}

func (s *server) Explain(err error) *upload.Failure {
	if _, refused := errors.AsType[*fileserver.Refusal](err); refused {
		err = errcode.Errorf(errcode.Status, "refused")
	}
	return &upload.Failure{Err: backend.AsError(err)}
}

func (s *server) Close(error) {}

// run continues an upload as the engine does, with up to three attempts while the errors are
// transient. It returns the code of the last error, or "" for success.
func (s *server) run(ctx context.Context, u *upload.Upload) errcode.Code {
	p := fileserver.Publisher{NewConn: s.newConn}
	progress := upload.Progress{Confirmed: func(offset int64, _ time.Time) { u.Session.Offset = offset }}
	for attempt := 1; ; attempt++ {
		var found upload.Found
		var f *upload.Failure
		if attempt > 1 || len(s.files[nameOf(u.Session.URL)]) > 0 || u.Session.Exposed {
			found, f = p.FindSession(ctx, u)
		}
		if f == nil && found.Answer == nil {
			_, f = p.Send(ctx, u, found.Offset, progress)
		}
		if f == nil {
			return ""
		}
		u.Session.Exposed = u.Session.Exposed || f.Unknown
		if attempt == 3 || f.Err.Code != errcode.Reset {
			return f.Err.Code
		}
	}
}
