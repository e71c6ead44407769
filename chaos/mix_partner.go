package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	mathrand "math/rand/v2"
	"os"
	"sync"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/storage/backend/webtest"
	"godwit/transfer/content"
)

const (
	// pieceSize is the number of bytes that the sender writes at a time. Using a fixed value gives most files the same
	// size.
	pieceSize = 1000
	// partialSuffix is the suffix of file names that the inbox ignores.
	partialSuffix = ".filepart"
)

// mixPartner simulates a sender that writes files to an inbox's source folder. It never deletes or overwrites its own
// data.
type mixPartner struct {
	mixEnd
	rec *history.Recorder
	// names is the number of file names that the sender reuses.
	names int
	// mu serializes the sender's file operations.
	mu sync.Mutex
}

// partnerContent returns the content of a file that the simulated sender writes.
func partnerContent(f history.File) webtest.Content {
	return webtest.Content{Generation: uint64(f.Number), Size: f.Size}
}

// identify reads a file written by the sender and returns its content number, size and checksum.
func (e mixEnd) identify(path string) (history.File, error) {
	r, size, err := e.store.open(e.prefix + path)
	if err != nil {
		return history.File{}, err
	}
	defer r.Close()
	crc := crc64nvme.New()
	number, wrong := verify(webtest.Content{Size: size}, io.TeeReader(r, crc), size)
	if wrong != "" {
		number = history.Damaged
	}
	return history.File{Path: path, Number: number, Size: size, CRC: content.CRC64Checksum(crc.Sum64()).Digits}, nil
}

// deliver writes the file with the given number in one of several ways. It returns fs.ErrNotExist if the inbox moved
// the file before the last step.
func (p *mixPartner) deliver(ctx context.Context, dice *mathrand.Rand, number int) error {
	name := fmt.Sprintf("d%d/file %d", dice.IntN(2), number)
	// Pause long enough for the file to appear stable, so that the next write may race with the sync copying or
	// removing it.
	rest := inboxStable + time.Duration(dice.Int64N(int64(2*inboxStable)))
	switch dice.IntN(8) {
	case 0:
		return p.write(ctx, name, number, 8, inboxStable/4)
	case 1, 2:
		return p.write(ctx, name, number, 2, rest)
	case 3:
		if err := p.write(ctx, name+partialSuffix, number, 3, inboxStable/4); err != nil {
			return err
		}
		return p.step(func() (history.Write, error) { return p.rename(name+partialSuffix, name) })
	case 4:
		if err := p.write(ctx, name, number, 1, 0); err != nil {
			return err
		}
		_ = nodes.Idle(ctx, rest) // cancellation only shortens the pause
		return p.step(func() (history.Write, error) { return p.rename(name, name+" renamed") })
	}
	err := p.write(ctx, fmt.Sprint("report-", dice.IntN(p.names)), number, 1, 0)
	if errors.Is(err, fs.ErrExist) {
		return p.write(ctx, name, number, 1, 0)
	}
	return err
}

// write writes a new file in pieces, with a pause between them.
func (p *mixPartner) write(ctx context.Context, path string, number, pieces int, pause time.Duration) error {
	f := history.File{Path: path, Number: number, Size: pieceSize}
	err := p.step(func() (history.Write, error) { return history.Write{File: f}, p.create(f) })
	for i := 1; i < pieces && err == nil && nodes.Idle(ctx, pause) == nil; i++ {
		f.Size += pieceSize
		err = p.step(func() (history.Write, error) { return p.extend(f) })
	}
	return err
}

// step performs a file operation and, if it succeeds, records it in the history.
func (p *mixPartner) step(do func() (history.Write, error)) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	began := p.rec.Now()
	w, err := do()
	if err == nil {
		p.rec.Add(history.Event{At: began, End: p.rec.Now(), Write: &w})
	}
	return err
}

// put creates or replaces a file.
func (p *mixPartner) put(f history.File) error {
	return p.store.put(p.prefix+f.Path, partnerContent(f), time.Now())
}

// create creates a file. It returns fs.ErrExist if the name is taken.
func (p *mixPartner) create(f history.File) error {
	path := p.local(f.Path)
	if path == "" {
		if _, err := p.identify(f.Path); !errors.Is(err, fs.ErrNotExist) {
			return cmp.Or(err, fs.ErrExist)
		}
		return p.put(f)
	}
	// Use a hard link rather than a rename, which could overwrite a file that a move has just restored under this name.
	f.Path += ".new" + partialSuffix
	if err := p.put(f); err != nil {
		return err
	}
	return errors.Join(os.Link(p.local(f.Path), path), os.Remove(p.local(f.Path)))
}

// extend appends the last piece of a file.
func (p *mixPartner) extend(f history.File) (history.Write, error) {
	w := history.Write{File: f}
	path := p.local(f.Path)
	if path == "" {
		return w, p.put(f)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return w, err
	}
	_, err = io.Copy(file, partnerContent(f).Reader(f.Size-pieceSize))
	if err := errors.Join(err, file.Close()); err != nil {
		return w, err
	}
	// Set the modification time explicitly, because the file system does not use virtual time.
	w.Late = os.Chtimes(path, time.Now(), time.Now()) != nil
	return w, nil
}

func (p *mixPartner) rename(from, to string) (history.Write, error) {
	f, err := p.identify(from)
	if err != nil {
		return history.Write{}, err
	}
	f.Path = to
	if p.local(from) == "" {
		return history.Write{File: f}, errors.Join(p.put(f), p.store.remove(p.prefix+from))
	}
	return history.Write{File: f}, os.Rename(p.local(from), p.local(to))
}
