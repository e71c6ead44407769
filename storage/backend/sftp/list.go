package sftp

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"iter"
	"net/url"
	"path"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/walk"
	"godwit/transfer/errcode"
)

const (
	// maxPacket bounds a response in bytes.
	maxPacket = 4 << 20
	// maxEmptyResponses is how many responses in a row may have no entry.
	maxEmptyResponses = 100
)

// listFolder implements [backend.Lister], on a connection of its own.
func (c *Client) listFolder(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	u, err := url.Parse(at.URL())
	if err != nil {
		return walk.Fail(errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL"))
	}
	to := c.accountFor(at.Request(), u)
	return func(yield func(backend.Info, error) bool) {
		var r *dirReader
		defer func() { r.close() }()
		walk.Tree{ReadDir: func(ctx context.Context, dir string, add func(backend.Info) error) (err error) {
			if r == nil || r.broken {
				r.close()
				r, err = c.openDirReader(ctx, to)
			}
			if err == nil {
				err = r.readDir(ctx, cmp.Or(path.Join(pathOf(u), dir), "."), add)
			}
			if err != nil {
				return network.Describe(ctx, fileserver.ConnectionLost(err), u.Host)
			}
			return nil
		}}.List(ctx, opts)(yield)
	}
}

// dirReader reads folders with its own requests. The library's ReadDir keeps a whole folder in
// memory, shortens names with slashes, and can mistake a lost connection for the end of the folder.
type dirReader struct {
	client    *connection
	requests  io.Writer
	responses io.Reader
	patience  time.Duration
	id        uint32
	// broken is set when requests and responses may be out of step.
	broken bool
}

func (c *Client) openDirReader(ctx context.Context, to account) (*dirReader, error) {
	r := &dirReader{patience: cmp.Or(to.network.FirstByteTimeout, openTimeout)}
	soon, cancel := context.WithTimeout(ctx, r.patience)
	defer cancel()
	var err error
	if r.client, err = c.connect(soon, to); err != nil {
		return nil, err
	}
	if err := r.bounded(ctx, r.begin); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

func (r *dirReader) begin() error {
	channel, err := r.client.NewSession()
	if err != nil {
		return err
	}
	if r.requests, err = channel.StdinPipe(); err != nil {
		return err
	}
	if r.responses, err = channel.StdoutPipe(); err != nil {
		return err
	}
	if err := channel.RequestSubsystem("sftp"); err != nil {
		return errcode.Errorf(errcode.StatusRetry, "the server lets the user in, but offers no SFTP")
	}
	response, err := r.exchange([]byte{packetInit, 0, 0, 0, 3})
	if err == nil && response[0] != packetVersion {
		return malformed()
	}
	return err
}

func (r *dirReader) close() {
	if r != nil {
		_ = r.client.Close() // nothing was written
	}
}

// bounded calls do, and closes the connection if the call takes too long or the context ends.
func (r *dirReader) bounded(ctx context.Context, do func() error) error {
	ctx, cancel := context.WithTimeout(ctx, r.patience)
	defer cancel()
	stop := context.AfterFunc(ctx, panics.Guard(ctx, r.close))
	err := do()
	if !stop() {
		err = ctx.Err()
	}
	r.broken = r.broken || err != nil
	return err
}

// exchange sends a packet and returns the next packet of the server, which is not empty.
func (r *dirReader) exchange(packet []byte) ([]byte, error) {
	if _, err := r.requests.Write(appendString(nil, string(packet))); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(r.responses, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size == 0 || size > maxPacket {
		return nil, malformed()
	}
	response := make([]byte, size)
	_, err := io.ReadFull(r.responses, response)
	return response, err
}

// errNoMore is the status that ends a folder.
var errNoMore = errors.New("the server reports the end of the folder")

// request sends a request with one argument, and returns the content of a response of the wanted type.
func (r *dirReader) request(ctx context.Context, kind byte, argument string, want byte) (cryptobyte.String, error) {
	r.id++
	var in cryptobyte.String
	var got uint8
	err := r.bounded(ctx, func() (err error) {
		if in, err = r.exchange(appendString(binary.BigEndian.AppendUint32([]byte{kind}, r.id), argument)); err != nil {
			return err
		}
		if id := uint32(0); !in.ReadUint8(&got) || !in.ReadUint32(&id) || id != r.id || (got != want && got != packetStatus) {
			return malformed()
		}
		return nil
	})
	if err != nil || got != packetStatus {
		return in, err
	}
	var status uint32
	var text string
	if !in.ReadUint32(&status) {
		return nil, malformed()
	}
	readString(&in, &text) // old servers send no text
	switch {
	case status == statusOK && want == packetStatus:
		return nil, nil
	case status == statusEOF && kind == packetReaddir:
		return nil, errNoMore
	case status == statusNoSuchFile:
		return nil, errcode.Errorf(errcode.SourceMissing, "there is no such folder on the server")
	case status == statusDenied:
		return nil, errcode.Errorf(errcode.ListDenied, "the server does not let this user read the folder")
	}
	return nil, errcode.Errorf(errcode.ListFailed, "the server cannot read the folder: %.200q", text)
}

func (r *dirReader) readDir(ctx context.Context, dir string, add func(backend.Info) error) error {
	in, err := r.request(ctx, packetOpendir, dir, packetHandle)
	if err != nil {
		return err
	}
	var handle string
	if !readString(&in, &handle) {
		return malformed()
	}
	defer func() {
		if !r.broken {
			_, _ = r.request(ctx, packetClose, handle, packetStatus) // the outcome of the listing is known
		}
	}()
	for empty := 0; empty < maxEmptyResponses; empty++ {
		in, err := r.request(ctx, packetReaddir, handle, packetName)
		if errors.Is(err, errNoMore) {
			return nil
		} else if err != nil {
			return err
		}
		entries, err := parseNames(in)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			if err := r.complete(ctx, dir, &entry); err != nil {
				return err
			}
			if err := add(entry.Info); err != nil {
				return err
			}
			empty = -1
		}
	}
	return errcode.Errorf(errcode.ListFailed, "the server does not end its listing of the folder")
}

// complete requests the type of an entry if the listing lacks it, so that a folder is not mistaken
// for a file.
func (r *dirReader) complete(ctx context.Context, dir string, entry *dirEntry) error {
	if entry.typed {
		return nil
	}
	in, err := r.request(ctx, packetLstat, dir+"/"+entry.Path, packetAttrs)
	if r.broken {
		return err
	}
	found, ok := parseAttributes(&in)
	if err != nil || !ok || !found.typed {
		return errcode.Errorf(errcode.ListFailed, "the server does not say whether %.200q is a file or a folder", entry.Path)
	}
	found.Path = entry.Path
	*entry = found
	return nil
}

// removeFile implements [backend.Remover].
func (c *Client) removeFile(ctx context.Context, at backend.Location) error {
	u, err := url.Parse(at.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL")
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(at.Network.FirstByteTimeout, openTimeout))
	defer cancel()
	var isDir bool
	s, err := c.inSession(ctx, c.accountFor(at.Request(), u), func(s *session) error {
		// Check the type first, because the library's Remove would also remove an empty folder.
		info, err := s.sftp.Lstat(pathOf(u))
		if isRefusal(err) && !errors.Is(err, fs.ErrNotExist) {
			info, err = listed(s, pathOf(u))
		}
		if isDir = err == nil && info.IsDir(); err != nil || isDir {
			return err
		}
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		return s.sftp.Remove(pathOf(u))
	})
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case isRefusal(err):
		return errcode.Errorf(errcode.Status, "the server refuses to remove the file")
	case err != nil:
		return network.Describe(ctx, fileserver.ConnectionLost(err), u.Host)
	}
	c.give(s)
	if isDir {
		return errcode.Errorf(errcode.PathInvalid, "the path is a folder")
	}
	return nil
}

// removeFolder implements [backend.FolderRemover].
func (c *Client) removeFolder(ctx context.Context, at backend.Location) error {
	u, err := url.Parse(at.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL")
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(at.Network.FirstByteTimeout, openTimeout))
	defer cancel()
	s, err := c.inSession(ctx, c.accountFor(at.Request(), u), func(s *session) error { return s.sftp.RemoveDirectory(pathOf(u)) })
	switch {
	case isRefusal(err):
		return errcode.Errorf(errcode.Status, "the server refuses to remove the folder")
	case err != nil:
		return network.Describe(ctx, fileserver.ConnectionLost(err), u.Host)
	}
	c.give(s)
	return nil
}
