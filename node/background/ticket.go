package background

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"godwit/storage/disk"
)

// Ticket marks one command's transfers and syncs as background jobs. It contains no plaintext credentials.
type Ticket struct {
	// Name is encoded in the ticket's file name rather than in its contents.
	Name `json:"-"`

	Transfers []string  `json:"transfers,omitempty"`
	Syncs     []SyncRun `json:"syncs,omitempty"`
	// Incomplete is set if some of the command's jobs failed before they could be recorded.
	Incomplete bool `json:"incomplete,omitempty"`

	// Then is a shell command that runs in the folder Dir when the jobs finish, or "".
	Then string `json:"then,omitempty"`
	Dir  string `json:"dir,omitempty"`
	// Notify requests a desktop notification when the jobs finish.
	Notify bool `json:"notify,omitempty"`
	// Group is set if the transfers are the members of a completion group, in which case the ticket always has a shell
	// command.
	Group *Group `json:"group,omitempty"`

	Environment Environment `json:"environment"`
	Needs       Needs       `json:"needs"`
	// SealedCookies is the command's encrypted cookie file, or nil. cookies is the plaintext, or nil if it was not
	// decrypted.
	SealedCookies []byte `json:"sealedCookies,omitempty"`
	cookies       []byte

	// Denied is set if some jobs failed because their credentials were unavailable, and must be retried.
	Denied bool `json:"denied,omitempty"`
	// Problem explains why the ticket is [Waiting] or [Failed]. Since is when the problem was recorded.
	Problem string    `json:"problem,omitempty"`
	Since   time.Time `json:"since,omitzero"`
}

// Group is a completion group whose command and notification are handled by a worker.
type Group struct {
	ID string `json:"id"`
	// Run is the name of the group's command, or "".
	Run string `json:"run,omitempty"`
	// Paths lists the command's arguments that were existing files when the ticket was written.
	Paths []string `json:"paths,omitempty"`
	// Retries is set if this group is about to be created by retrying another, and holds the ID of that original group.
	// The ticket then lists the original group's members.
	Retries string `json:"retries,omitempty"`
	// Success and Failure are the templates of a desktop notification, or "".
	Success string `json:"success,omitempty"`
	Failure string `json:"failure,omitempty"`
}

// SyncRun identifies one run of a sync.
type SyncRun struct {
	Name string `json:"name"`
	Run  int32  `json:"run"`
	RunKind
}

// RunKind holds the options with which a command requested a run.
type RunKind struct {
	// Partial is set if the run covers only some files, so that a full run would do more than was requested.
	Partial bool `json:"partial,omitempty"`
}

// Name identifies a ticket's file.
type Name struct {
	// ID is a hash of the command's request, a hyphen, and a random string.
	ID string
	// Owner is the key of the worker that owns the ticket, or a special value such as Paused if no worker owns it.
	Owner string
}

// Special values of Name.Owner for tickets that are not assigned to a worker.
const (
	// Paused means that the user paused the jobs. The ticket is kept for its shell command.
	Paused = "paused"
	// Waiting means that the worker could not get the credentials.
	Waiting = "waiting"
	// Failed means that the jobs finished, but the shell command failed.
	Failed = "failed"
	// reissued is a placeholder owner that matches no worker, so the ticket is resumed as if its worker had crashed.
	reissued = "reissued"
	// stoppedPrefix, followed by the boot ID, marks tickets whose worker was stopped by a signal during that boot.
	stoppedPrefix = "stopped-"
)

func (n Name) file() string { return n.ID + "." + n.Owner }

// request returns the request hash at the start of the ID, which is the same each time a command is repeated.
func (n Name) request() string {
	request, _, _ := strings.Cut(n.ID, "-")
	return request
}

func (t *Ticket) newID() string {
	request := digest(t.Transfers, t.syncNames(), t.Then, t.Dir)
	if t.Group != nil {
		request = digest(t.Group.ID) // a repeated call may have added members
	}
	return request + "-" + rand.Text()[:12]
}

func (t *Ticket) syncNames() (names []string) {
	for _, s := range t.Syncs {
		names = append(names, s.Name)
	}
	return names
}

// digest returns a short hash of values, which must be strings or composed of strings.
func digest(values ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", values))
	return fmt.Sprintf("%x", sum[:8])
}

// ErrDamaged is wrapped by the error for a file that is not a valid ticket.
var ErrDamaged = errors.New("is damaged")

// maxTicket is the maximum size of a ticket in bytes. The transfers in a ticket this large would need 20 GiB of memory.
const maxTicket = 512 << 20

// Read reads a ticket. The error wraps [os.ErrNotExist] if the ticket was removed or changed owner.
func (f Folder) Read(name Name) (*Ticket, error) {
	if info, err := os.Stat(f.ticketPath(name)); err == nil && info.Size() > maxTicket {
		return nil, fmt.Errorf("%s %w (file too large); remove it and run the original command again", f.ticketPath(name), ErrDamaged)
	}
	text, err := os.ReadFile(f.ticketPath(name))
	if err != nil {
		return nil, err
	}
	t, err := parseTicket(text)
	if err != nil {
		return nil, fmt.Errorf("%s %w (%w); remove it and run the original command again", f.ticketPath(name), ErrDamaged, err)
	}
	t.Name = name
	f.openCookies(t)
	return t, nil
}

func parseTicket(text []byte) (*Ticket, error) {
	t := &Ticket{}
	if err := json.Unmarshal(text, t); err != nil {
		return nil, err
	}
	if len(t.Transfers)+len(t.Syncs) == 0 {
		return nil, errors.New("no transfers or syncs listed")
	}
	return t, nil
}

// write stores a ticket durably, so that it survives a power loss.
func (f Folder) write(t *Ticket) error {
	text, err := json.Marshal(t)
	if err != nil {
		return err
	}
	draft, err := os.CreateTemp(f.path(), "draft-")
	if err != nil {
		return err
	}
	_, err = draft.Write(text)
	if err = errors.Join(err, draft.Sync(), draft.Close()); err == nil {
		err = os.Rename(draft.Name(), f.ticketPath(t.Name))
	}
	if err != nil {
		_ = os.Remove(draft.Name()) // the first error is reported
		return err
	}
	return disk.SyncDir(filepath.Dir(f.ticketPath(t.Name)))
}

// move changes a ticket's owner. A missing ticket is not an error, because a repeated command may replace its ticket at
// any time.
func (f Folder) move(name Name, owner string) error {
	return unlessMissing(os.Rename(f.ticketPath(name), f.ticketPath(Name{name.ID, owner})))
}

// Remove deletes a ticket, and then the exit code of its shell command.
func (f Folder) Remove(name Name) error {
	if err := unlessMissing(os.Remove(f.ticketPath(name))); err != nil {
		return err
	}
	if _, err := os.Stat(f.thenPath(name)); err != nil {
		return nil
	}
	// Sync first: if the ticket reappeared after a power loss, its shell command would run again.
	if err := disk.SyncDir(f.path(ticketsFolder)); err != nil {
		return err
	}
	return unlessMissing(os.Remove(f.thenPath(name)))
}

func unlessMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

func (f Folder) exists(name Name) bool {
	_, err := os.Stat(f.ticketPath(name))
	return err == nil
}

// Reissue saves a completion group's modified ticket under a new file name. This makes its worker read it again and
// treat its shell command as not yet started. A [Failed] ticket can then be resumed.
func (f Folder) Reissue(t *Ticket) error {
	if f.BeganThen(t) {
		t.Group.Success = "" // the notification was already shown
		t.Group.Failure = ""
	}
	if t.Owner == Failed {
		t.Owner = reissued
	}
	t.ID = t.newID()
	if err := f.write(t); err != nil {
		return err
	}
	f.removeEarlier(t.Name)
	return nil
}
