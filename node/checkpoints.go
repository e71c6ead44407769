package node

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"godwit/storage/disk"
)

// checkpointsName is the name of the checkpoint folder in a service's data folder. Each checkpoint is written to
// checkpointDraft and then renamed into place.
const (
	checkpointsName  = "inbox-checkpoints"
	checkpointDraft  = "draft"
	checkpointSuffix = ".json"
)

// checkpointFolder implements [godwit/actors.CheckpointFiles] using the folder at this path. The folder is created on
// the first write.
type checkpointFolder string

func (f checkpointFolder) path(name string) string { return filepath.Join(string(f), name) }

func (f checkpointFolder) Write(sync string, content []byte) error {
	if err := f.create(); err != nil {
		return err
	}
	draft, err := os.OpenFile(f.path(checkpointDraft), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = draft.Write(content)
	if err := errors.Join(err, draft.Sync(), draft.Close()); err != nil {
		return err
	}
	if err := os.Rename(draft.Name(), f.path(sync+checkpointSuffix)); err != nil {
		return err
	}
	return disk.SyncDir(string(f))
}

func (f checkpointFolder) create() error {
	err := os.Mkdir(string(f), 0o700)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(string(f)))
}

func (f checkpointFolder) Remove(sync string) error {
	if err := os.Remove(f.path(sync + checkpointSuffix)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (f checkpointFolder) ReadAll() (map[string][]byte, error) {
	files := map[string][]byte{}
	entries, err := os.ReadDir(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return files, nil
	}
	failures := []error{err}
	for _, entry := range entries {
		sync, ok := strings.CutSuffix(entry.Name(), checkpointSuffix)
		if !ok {
			continue
		}
		content, err := os.ReadFile(f.path(entry.Name()))
		if err == nil {
			files[sync] = content
		}
		failures = append(failures, err)
	}
	return files, errors.Join(failures...)
}
