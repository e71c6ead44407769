package rollback

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs/pages"
)

// Files stores one checkpoint file per sync outside the state store, so that checkpoints survive a node restart. Its
// methods are never called concurrently.
type Files interface {
	// Write replaces a file atomically and durably.
	Write(sync string, content []byte) error
	// Remove deletes a file. A missing file is not an error.
	Remove(sync string) error
	// ReadAll returns the content of all files, keyed by sync. On error, it also returns the files that it could read.
	ReadAll() (map[string][]byte, error)
}

// checkpointFile is the stored form of a [Checkpoint]. Secrets are encrypted, as they are in the sync's record.
type checkpointFile struct {
	Sync     []byte
	Sequence uint64
	Pages    pages.Backup
}

func (c *Checkpoint) encode() ([]byte, error) {
	body, err := proto.Marshal(c.Sync)
	if err != nil {
		return nil, err
	}
	return json.Marshal(checkpointFile{Sync: body, Sequence: c.Sequence, Pages: c.Pages})
}

func decodeCheckpoint(content []byte) (*Checkpoint, error) {
	var file checkpointFile
	if err := json.Unmarshal(content, &file); err != nil {
		return nil, err
	}
	c := &Checkpoint{Sync: &recordpb.Sync{}, Sequence: file.Sequence, Pages: file.Pages}
	return c, proto.Unmarshal(file.Sync, c.Sync)
}

// Load reads and restores the checkpoints left by the previous process. It ignores their age, because restoring a
// database may take hours. It must be called before any other method.
func (s *Checkpoints) Load(ctx context.Context) error {
	if s.Files == nil {
		return nil
	}
	s.kept = map[record.Address]*Checkpoint{}
	files, err := s.Files.ReadAll()
	failures := []error{err}
	for sync, content := range files {
		if err := s.load(ctx, record.Address{Kind: record.KindSync, ID: sync}, content); err != nil {
			failures = append(failures, fmt.Errorf("restore sync %s: %w", sync, err))
		}
	}
	return errors.Join(failures...)
}

func (s *Checkpoints) load(ctx context.Context, at record.Address, content []byte) error {
	c, err := decodeCheckpoint(content)
	if err != nil {
		return errors.Join(err, s.Files.Remove(at.ID))
	}
	s.kept[at] = c
	if err := s.restoreWithRetry(ctx, at, c); err != nil || !c.expired() {
		return err
	}
	delete(s.kept, at)
	return s.Files.Remove(at.ID)
}

// save writes a sync's checkpoint file and removes the files of dropped checkpoints. The caller holds mu.
func (s *Checkpoints) save(at record.Address, before map[record.Address]*Checkpoint) error {
	if s.Files == nil {
		return nil
	}
	for other := range before {
		if s.kept[other] == nil {
			_ = s.Files.Remove(other.ID) // the next Load tries again
		}
	}
	content, err := s.kept[at].encode()
	if err != nil {
		return err
	}
	return s.Files.Write(at.ID, content)
}
