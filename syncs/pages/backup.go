package pages

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"godwit/internal/panics"
	"godwit/storage"
	"godwit/syncs/plan"
)

// parallelRestores is the number of pages that are restored concurrently.
const parallelRestores = 16

// ErrTooLarge is returned if a [Backup] would exceed its size limit.
var ErrTooLarge = errors.New("sync pages are too large to fit in memory")

// Backup holds encoded pages by key.
type Backup map[string][]byte

// Backup reads all pages of the given tables, up to limit bytes. See [IsLost] for errors other than [ErrTooLarge].
func (s *Store) Backup(ctx context.Context, limit int, tables ...plan.Table) (Backup, error) {
	backup := Backup{}
	add := func(name string) error {
		key := s.prefix + name
		if name == "" || backup[key] != nil {
			return nil
		}
		object, err := s.objects.Get(ctx, key)
		backup[key] = object.Body
		limit -= len(object.Body)
		if limit < 0 {
			return ErrTooLarge
		}
		return err
	}
	var failure error
	s.walk(ctx, slices.Concat(tables...), Query{}, func(ref plan.PageRef, err error) bool {
		if err == nil {
			err = add(ref.Name)
		}
		failure = err
		return err == nil
	})
	return backup, failure
}

// Each calls visit with the encoded content of each page whose key satisfies wanted. It skips pages that are deleted
// concurrently.
func (s *Store) Each(ctx context.Context, wanted func(key string) bool, visit func(key string, body []byte) error) error {
	for listed, err := range list(ctx, s.objects, s.prefix) {
		if err != nil {
			return err
		}
		if !wanted(listed.Key) {
			continue
		}
		object, err := s.objects.Get(ctx, listed.Key)
		if err == nil {
			err = visit(listed.Key, object.Body)
		}
		if err != nil && !IsLost(err) {
			return err
		}
	}
	return nil
}

// Size returns the size of the pages in bytes.
func (b Backup) Size() (size int) {
	for _, body := range b {
		size += len(body)
	}
	return size
}

// Restore writes the pages that are missing.
func (b Backup) Restore(ctx context.Context, objects Objects) error {
	var writes errgroup.Group
	writes.SetLimit(parallelRestores)
	for key, body := range b {
		writes.Go(panics.Func(ctx, func() error {
			_, err := objects.Create(ctx, key, body)
			if storage.KindOf(err) == storage.ErrExists {
				return nil
			}
			return err
		}))
	}
	return writes.Wait()
}
