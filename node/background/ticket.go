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

// Ticket marks the work of one command as background work. It holds no readable credentials.
type Ticket struct {
	// Name is encoded in the name of the file.
	Name `json:"-"`

	Transfers []string  `json:"transfers,omitempty"`
	Syncs     []SyncRun `json:"syncs,omitempty"`
	// Incomplete reports that a part of the command has failed before it was recorded.
	Incomplete bool `json:"incomplete,omitempty"`
	// NotAsked has the transfers that were complete already, and whose server the command has not asked for changes.
	NotAsked map[string]bool `json:"notAsked,omitempty"`

	// Then is a shell command that runs in the folder Dir when the work has ended, or "".
	Then string `json:"then,omitempty"`
	Dir  string `json:"dir,omitempty"`
	// Notify asks for a desktop notification at the end.
	Notify bool `json:"notify,omitempty"`
	// Group is nil unless the transfers are the members of a completion group. The ticket then has a shell command.
	Group *Group `json:"group,omitempty"`

	Environment Environment `json:"environment"`
	Needs       Needs       `json:"needs"`
	// SealedCookies is the encrypted cookie file of the command, or nil. cookies is nil unless it has been decrypted.
	SealedCookies []byte `json:"sealedCookies,omitempty"`
	cookies       []byte

	// Denied reports that some of the work has failed because its credentials were gone, and is to be repeated.
	Denied bool `json:"denied,omitempty"`
	// Problem says why the ticket is [Waiting] or [Failed], and Since when.
	Problem string    `json:"problem,omitempty"`
	Since   time.Time `json:"since,omitzero"`
}

// Group is a completion group whose end a worker announces.
type Group struct {
	ID string `json:"id"`
	// Run is the name of its command, or "".
	Run string `json:"run,omitempty"`
	// Paths has the words of that command that named existing files when the ticket was written.
	Paths []string `json:"paths,omitempty"`
	// Retries is "", or the group that this one is about to retry. The ticket then has the members of that group.
	Retries string `json:"retries,omitempty"`
	// Success and Failure are the templates of a desktop notification, or "".
	Success string `json:"success,omitempty"`
	Failure string `json:"failure,omitempty"`
}

// SyncRun is a run of a sync.
type SyncRun struct {
	Name string `json:"name"`
	Run  int32  `json:"run"`
	RunKind
}

// RunKind says what a command has asked of a run.
type RunKind struct {
	// Partial reports that the run is for some files only, so that a whole run would do more than was asked.
	Partial bool `json:"partial,omitempty"`
	// Strict reports that a listed file that the source lacks is a failure, as for cp and mv.
	Strict bool `json:"strict,omitempty"`
}

// Name identifies the file of a ticket.
type Name struct {
	// ID is a hash of what the command has asked for, a hyphen, and a random text.
	ID string
	// Owner is the key of a worker, or one of the reasons why a ticket is parked.
	Owner string
}

// The owners of parked tickets.
const (
	// Paused means that a user has paused the work. The ticket stays for its shell command.
	Paused = "paused"
	// Waiting means that the worker could not get the credentials.
	Waiting = "waiting"
	// Failed means that the work has ended, but the shell command has failed.
	Failed = "failed"
	// reissued is the key of no worker, so the ticket is resumed as after a crash.
	reissued = "reissued"
	// stoppedPrefix is followed by the id of the boot in which a signal has stopped the worker.
	stoppedPrefix = "stopped-"
)

func (n Name) file() string { return n.ID + "." + n.Owner }

// request returns the part of the ID that is the same when a command is repeated.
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

// digest returns a short hash of values that consist of strings.
func digest(values ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", values))
	return fmt.Sprintf("%x", sum[:8])
}

// ErrDamaged is wrapped by the error for a file that is not a ticket.
var ErrDamaged = errors.New("is damaged")

// maxTicket is the size in bytes above which a file is no ticket. Its transfers would need 20 GiB of memory.
const maxTicket = 512 << 20

// Read returns a ticket. The error wraps [os.ErrNotExist] if the ticket has ended or has another owner now.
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

// write stores a ticket so that it survives a loss of power.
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

// move gives a ticket another owner. A ticket that no longer exists is no error, because a repeated command
// replaces its ticket at any time.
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
	// If the ticket came back after a loss of power, its shell command would run again.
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

// Reissue stores a changed ticket of a group under a new name, so that its worker reads it again, and its shell command
// counts as not begun. A ticket that was [Failed] becomes idle.
func (f Folder) Reissue(t *Ticket) error {
	if f.BeganThen(t) {
		t.Group.Success = "" // the notification has been shown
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
