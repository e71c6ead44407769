package fileserver

import (
	"context"
	"iter"
	"sync"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
)

// Operations holds the protocol-specific implementations of the Backend methods. They perform no access checks and take
// their credentials from their arguments.
type Operations struct {
	Stat          func(context.Context, backend.Location) (backend.Info, error)
	Open          backend.OpenFunc
	List          func(context.Context, backend.Location, backend.ListOptions) iter.Seq2[backend.Info, error]
	Remove        func(context.Context, backend.Location) error
	RemoveFolder  func(context.Context, backend.Location) error
	CreateFolders func(context.Context, backend.Location) error
	Rename        func(ctx context.Context, from, to backend.Location) error
}

// Backend implements the methods common to all file servers. Each method first checks access with the [Publisher]'s
// Guard.
type Backend struct {
	Publisher
	unguarded Operations
	// clocks holds the last clock reading for each server, and the last failed attempt for each folder.
	clocks *upload.Recent[clockReading]
	// readingClock maps a server to a channel that is closed when the reading in progress ends.
	readingClock *sync.Map
}

// NewBackend returns a Backend to be embedded in a protocol-specific client.
func NewBackend(publisher Publisher, operations Operations) Backend {
	return Backend{Publisher: publisher, unguarded: operations, clocks: new(upload.Recent[clockReading]), readingClock: new(sync.Map)}
}

// Stat implements [backend.Backend].
func (b *Backend) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	return b.Guard.Stat(ctx, at, b.unguarded.Stat)
}

// Open implements [backend.Backend].
func (b *Backend) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	return b.Guard.Open(ctx, req, b.unguarded.Open)
}

// List implements [backend.Lister].
func (b *Backend) List(ctx context.Context, dir backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return b.Guard.List(ctx, dir, opts, b.unguarded.List)
}

// Remove implements [backend.Remover].
func (b *Backend) Remove(ctx context.Context, at backend.Location) error {
	return b.Guard.Change(ctx, at, b.unguarded.Remove)
}

// RemoveFolder implements [backend.FolderRemover].
func (b *Backend) RemoveFolder(ctx context.Context, at backend.Location) error {
	return b.Guard.Change(ctx, at, b.unguarded.RemoveFolder)
}

// CreateFolders implements [backend.FolderCreator].
func (b *Backend) CreateFolders(ctx context.Context, at backend.Location) error {
	return b.Guard.Change(ctx, at, b.unguarded.CreateFolders)
}

// Rename implements [backend.Renamer].
func (b *Backend) Rename(ctx context.Context, from, to backend.Location) error {
	return b.Guard.Rename(ctx, from, to, b.unguarded.Rename)
}

// Permits implements [backend.Guarded].
func (b *Backend) Permits(ctx context.Context, use backend.Access, at backend.Location) error {
	_, err := b.Guard.Permit(ctx, use, at.URL())
	return err
}
