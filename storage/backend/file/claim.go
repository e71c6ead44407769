package file

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/content"
)

// The owner of a claim locks the claim file, and a busy lock proves that it lives. On NFS and Lustre a lock may be
// visible to only one machine, so a free lock proves its death only there. Other machines wait until its heartbeat, which
// sets the file's modification time, has stopped. They look only for a change, so the clocks need not agree.
const (
	claimPoll    = 200 * time.Millisecond
	claimBeat    = 2 * time.Second
	claimSilence = 15 * time.Second
	// noteSilence is how long the creator of a claim file may take to write its note.
	noteSilence = time.Second
)

var _ backend.Claimer = (*Backend)(nil)

// Claim implements [backend.Claimer].
func (o *Backend) Claim(ctx context.Context, at backend.Location, req backend.ClaimRequest) (backend.Claim, content.Claim) {
	name := at.Name()
	if req.Content == nil { // spare small downloads the opening of the folder
		if _, err := os.Lstat(filepath.Join(filepath.Dir(name), claimName(filepath.Base(name)))); err != nil {
			return nil, content.Claim{}
		}
	}
	ctx, err := o.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return nil, content.Claim{} // the download's next call reports it
	}
	p, err := o.openNamed(ctx, "claim", name, true)
	if err != nil {
		return nil, content.Claim{}
	}
	var held *heldClaim
	watch := partialWatch{p: p}
	if !o.syncs.isFAT(p.handle) { // a power failure could damage the claim file; see fat.go
		held = p.awaitClaim(ctx, req, &watch)
	}
	delivered := watch.end()
	if held == nil {
		_ = p.Close()
		return nil, delivered
	}
	held.start(ctx)
	return held, delivered
}

// awaitClaim returns the claim once its owner is gone, or nil if there is none to take.
func (p *objectFolder) awaitClaim(ctx context.Context, req backend.ClaimRequest, watch *partialWatch) *heldClaim {
	var modified, heard time.Time
	for {
		f, info, created := p.openClaim(req.Content != nil) // opening it again bypasses the cache of NFS
		if f == nil {
			return nil
		}
		if !info.ModTime().Equal(modified) {
			modified = info.ModTime()
			heard = time.Now()
		}
		locked, noLocks := disk.TryLock(f)
		note := readNote(f)
		abandoned := created || note.Token == req.Token || note.isAbandoned(locked, time.Since(heard))
		lockIsFree := locked || noLocks != nil
		if lockIsFree && abandoned && p.refersTo(claimName(p.base), info) {
			if note.Owner == "" && req.Content != nil {
				note.Content = *req.Content
			}
			return &heldClaim{p: p, file: f, info: info, note: note}
		}
		_ = f.Close()
		watch.follow(note)
		givesUp := note.Owner != "" && !req.Wait(note.Owner, note.Content)
		if givesUp || retry.Sleep(ctx, claimPoll) != nil {
			return nil
		}
	}
}

// isAbandoned reports whether the owner is gone, given that its lock is not busy. locked is false if the file system has
// no locks. silence is the time since the last heartbeat was seen.
func (n *claimNote) isAbandoned(locked bool, silence time.Duration) bool {
	if n.Owner == "" {
		return silence > noteSilence
	}
	ownerExited := locked && n.Kernel == kernelID()
	return n.Beat == 0 || ownerExited || silence > claimSilence
}

// openClaim opens this user's claim file. It returns nil if there is none, or if another user could have written it.
func (p *objectFolder) openClaim(create bool) (_ *os.File, _ fs.FileInfo, created bool) {
	name := claimName(p.base)
	var f *os.File
	if create {
		f, _ = p.createFile(name)
	}
	if created = f != nil; !created {
		f, _ = p.openFile(name, os.O_RDWR|nonBlock, 0)
	}
	if f == nil {
		return nil, nil, false
	}
	if info, err := f.Stat(); err == nil && isPrivate(info) {
		return f, info, created
	}
	_ = f.Close()
	if created { // the file system maps owners or modes, so no later download would trust the file
		_ = p.remove(name)
	}
	return nil, nil, false
}

// refersTo reports whether name is a name of the given file.
func (p *objectFolder) refersTo(name string, file fs.FileInfo) bool {
	named, _ := p.lstat(name)
	return named != nil && os.SameFile(named, file)
}

// dropClaim removes the claim of a partial file that is gone. If the file was not published, a live owner keeps its
// claim for the next one.
func (p *objectFolder) dropClaim(id string, published bool) {
	f, _, _ := p.openClaim(false)
	if f == nil {
		return
	}
	defer f.Close()
	locked, noLocks := disk.TryLock(f)
	note := readNote(f)
	hasNoOwner := locked || (noLocks != nil && note.Beat == 0)
	var unused bool
	switch {
	case note.Owner == "": // a power failure lost the note
		unused = hasNoOwner
	case partialName(p.base, note.Token) == id:
		unused = published || hasNoOwner
	}
	if unused {
		_ = p.remove(claimName(p.base)) // otherwise the next download does
	}
}

// partialWatch follows the partial file of a claim's owner, to recognize it after it was published.
type partialWatch struct {
	p *objectFolder
	// file stays open so that its inode number is not reused.
	file    *os.File
	content content.Claim
}

func (w *partialWatch) follow(note claimNote) {
	if f, err := w.p.openFile(partialName(w.p.base, note.Token), os.O_RDONLY|nonBlock, 0); err == nil {
		_ = w.file.Close()
		w.file = f
		w.content = note.Content
	}
}

// end returns the content of the file if it is now at the destination.
func (w *partialWatch) end() content.Claim {
	defer w.file.Close()
	if info, err := w.file.Stat(); err == nil && w.p.refersTo(w.p.base, info) {
		return w.content
	}
	return content.Claim{}
}

// heldClaim implements [backend.Claim].
type heldClaim struct {
	p *objectFolder
	// file is the locked claim file, and info identifies it.
	file          *os.File
	info          fs.FileInfo
	note          claimNote
	stopHeartbeat func()
}

// start makes this process the owner.
func (c *heldClaim) start(ctx context.Context) {
	c.note.Owner = fmt.Sprintf("process %d on %s", os.Getpid(), hostName())
	c.note.Kernel = kernelID()
	c.note.Beat = int(claimBeat / time.Second)
	c.save()
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := panics.Start(ctx, func() error {
		for retry.Sleep(ctx, claimBeat) == nil {
			c.beat()
		}
		return nil
	})
	c.stopHeartbeat = func() {
		cancel()
		<-done //nolint:errcheck // the only possible error is a panic, which is already reported
	}
}

// beat dirties no page, and an NFS client sends it to the server at once, along with the note.
func (c *heldClaim) beat() { _ = c.p.setTimes(claimName(c.p.base), time.Now()) }

func (c *heldClaim) save() {
	writeNote(c.file, c.note)
	c.beat()
}

// partial returns the name of the partial file, and reports whether it and its journal are this user's or missing.
func (c *heldClaim) partial() (id string, isOwn bool) {
	id = partialName(c.p.base, c.note.Token)
	isOwnOrMissing := func(name string) bool {
		info, err := c.p.lstat(name)
		return err == nil && (info == nil || isPrivate(info))
	}
	return id, c.note.Token != "" && isOwnOrMissing(id) && isOwnOrMissing(journalName(id))
}

// isTakenOver reports whether a download on another machine took the claim while this process was suspended.
func (c *heldClaim) isTakenOver() bool {
	owner := readNote(c.file).Owner
	return owner != "" && owner != c.note.Owner
}

// Partial implements [backend.Claim].
func (c *heldClaim) Partial() (string, content.Claim) { return c.note.Token, c.note.Content }

// Adopt implements [backend.Claim].
func (c *heldClaim) Adopt(token string) (backend.Upload, bool) {
	from, isOwn := c.partial()
	to := partialName(c.p.base, token)
	if !isOwn {
		return backend.Upload{}, false
	}
	if from != to && c.p.removeUpload(to) != nil {
		return backend.Upload{}, false
	}
	if c.p.Rename(from, to) != nil { // of several contenders, only one succeeds
		return backend.Upload{}, false
	}
	c.note.Token = token
	c.save()
	if err := c.p.Rename(journalName(from), journalName(to)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return backend.Upload{}, false
	}
	return backend.Upload{Name: filepath.Join(c.p.path, c.p.base), ID: to}, true
}

// Replace implements [backend.Claim].
func (c *heldClaim) Replace(token string, with content.Claim) {
	if c.isTakenOver() {
		return
	}
	if id, isOwn := c.partial(); isOwn {
		_ = c.p.removeUpload(id) // state fsck finds what remains
	}
	c.note.Token = token
	c.note.Content = with
	c.save()
}

// Release implements [backend.Claim].
func (c *heldClaim) Release() {
	c.stopHeartbeat()
	defer c.p.Close()
	defer c.file.Close()
	name := claimName(c.p.base)
	if !c.p.refersTo(name, c.info) || c.isTakenOver() {
		return
	}
	if info, err := c.p.lstat(partialName(c.p.base, c.note.Token)); info == nil && err == nil {
		_ = c.p.remove(name) // otherwise the next download does
		return
	}
	c.note.Beat = 0
	c.save()
}
