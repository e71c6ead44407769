package ftp

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/lazyregexp"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// conn is a control connection. It handles one file at a time.
type conn struct {
	account   account
	transport *network.Transport
	quirks    *quirks
	// ctx is the context of the connection's current user.
	ctx context.Context
	// wire is the underlying connection, beneath TLS. Commands are written to out, and replies are read from in.
	wire net.Conn
	out  io.Writer
	in   *bufio.Reader
	// dataTLS returns the configuration for a data connection. It is nil without TLS.
	dataTLS func() *tls.Config
	// features is the reply to FEAT.
	features reply
	// home is the initial working directory after login, or "" if it is not known yet. away is true while the
	// connection is in a different directory.
	home string
	away bool
	// missedFolder is set if the server rejected the last CWD.
	missedFolder bool
	// lost is set once the connection is unusable.
	lost bool
	// answered is set once the server has replied to the connection's current user.
	answered bool
	// loggedIn is true while the connection is counted in quirks.sessions.
	loggedIn atomic.Bool
	// idle is the timer that closes the connection if it stays in the pool for too long.
	idle *time.Timer
	// pass is the host limiter permit held by the operation that is currently using the connection.
	pass *hostgate.Pass
	// counted registers the connection with the host limiter, so that it counts toward the host's connection limit. The
	// limiter may close the connection while it is idle.
	counted *hostgate.Conn
	// closing is set once the server has replied with 421.
	closing bool
	// crowded is set if the server rejected the connection or login because it has too many connections.
	crowded bool
}

// disconnect closes the connection without sending QUIT.
func (c *conn) disconnect() {
	_ = c.wire.Close()
	c.counted.Closed()
	if c.loggedIn.Swap(false) {
		c.quirks.sessions.Add(-1)
	}
}

// within applies ctx to the commands that are sent until the returned function is called.
func (c *conn) within(ctx context.Context) (done func()) {
	c.ctx = ctx
	deadline, _ := ctx.Deadline()
	_ = c.wire.SetDeadline(deadline) // if this fails, so will all I/O
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = c.wire.SetDeadline(time.Unix(1, 0)) }))
	return func() {
		if !stop() {
			c.lost = true
		}
		_ = c.wire.SetDeadline(time.Time{})
	}
}

// withinTime is like within, but adds a timeout.
func (c *conn) withinTime(ctx context.Context, timeout time.Duration) (done func()) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	release := c.within(ctx)
	return func() {
		release()
		cancel()
	}
}

// send sends a command, whose argument may be "".
func (c *conn) send(command, argument string) error {
	if strings.ContainsAny(argument, "\r\n\x00") {
		return errcode.Errorf(errcode.URLInvalid, "FTP names and passwords must not contain line breaks or NUL characters")
	}
	if argument != "" {
		command += " " + argument
	}
	_, err := io.WriteString(c.out, command+"\r\n")
	c.lost = c.lost || err != nil
	return err
}

// receive reads a reply. A negative reply is an error.
func (c *conn) receive() (*reply, error) {
	r, err := readReply(c.in)
	isAnswer := err == nil && r.code != codeClosing
	c.answered = c.answered || isAnswer
	switch {
	case err != nil:
		c.lost = true
		return nil, fileserver.ConnectionLost(err)
	case r.class() >= transientFailure:
		c.closing = c.closing || r.code == codeClosing
		c.lost = c.lost || c.closing
		return nil, r
	}
	return r, nil
}

// maxPreliminary limits how many consecutive preliminary (1xx) replies are skipped.
const maxPreliminary = 16

// final returns the next reply, skipping preliminary ones.
func (c *conn) final() (*reply, error) {
	for range maxPreliminary {
		if r, err := c.receive(); err != nil || r.class() != preliminary {
			return r, err
		}
	}
	c.lost = true
	return nil, errcode.Errorf(errcode.Status, "FTP server sent too many preliminary replies")
}

// ask sends a command and returns its final reply. A negative reply is an error.
func (c *conn) ask(command, argument string) (*reply, error) {
	if err := c.send(command, argument); err != nil {
		return nil, err
	}
	return c.final()
}

// expect sends a command and fails unless the reply is of the given class.
func (c *conn) expect(class int, command, argument string) error {
	r, err := c.ask(command, argument)
	if err == nil && r.class() != class {
		return r
	}
	return err
}

// run sends a command and fails unless the reply is a success (2xx).
func (c *conn) run(command, argument string) error { return c.expect(completed, command, argument) }

// optional sends a command that is not essential to a transfer. If the command is known to make this server close the
// connection, optional skips it and returns a "not implemented" reply as the error.
func (c *conn) optional(command, argument string) (*reply, error) {
	if c.quirks.breaksOn(command) {
		return nil, &reply{
			code:  codeNotImplemented,
			lines: []string{command + " was skipped because it makes the server close the connection"},
		}
	}
	if err := c.send(command, argument); err != nil {
		return nil, err
	}
	r, err := c.final()
	canceled := c.ctx.Err() != nil && !errors.Is(context.Cause(c.ctx), context.DeadlineExceeded)
	if !canceled && codeOf(err) != codeClosing {
		c.quirks.record(command, c.lost)
	}
	return r, err
}

// ping sends NOOP to check that an idle connection is still open.
func (c *conn) ping() error { return ignoreRefusal(c.run("NOOP", "")) }

// inStep reports whether the connection is alive and its replies are in sync with its commands.
func (c *conn) inStep() bool {
	r, err := c.ask("NOOP", "")
	c.lost = c.lost || err != nil || r.code != codeOK
	return !c.lost
}

// timeArgument matches file names that MDTM would misinterpret as a request to set a file's time: a timestamp followed
// by a space.
var timeArgument = lazyregexp.New(`^\d{8}\S* `)

// stat requests a file's size and modification time. If the server rejects either request, that value stays unknown,
// and refusal is the most informative negative reply. Any other failure is returned in err.
func (c *conn) stat(name string) (found fileserver.File, refusal, err error) {
	found, unlisted := c.facts(name)
	if found != fileserver.UnknownFile || ignoreRefusal(unlisted) != nil {
		return found, nil, unlisted
	}
	found.Size, refusal, err = c.size(name)
	if missing := refusal != nil && showMissing(unlisted, refusal); err == nil && !missing {
		found.Modified, refusal, err = c.modTime(name, refusal)
	}
	return found, refusal, err
}

// facts sends MLST, if the server offers it. It returns UnknownFile unless the reply has the size and modification time
// of a regular file; for a symlink, they would not be those of its target.
func (c *conn) facts(name string) (fileserver.File, error) {
	if !c.features.offers("MLST") {
		return fileserver.UnknownFile, nil
	}
	r, err := c.optional("MLST", name)
	if err != nil {
		return fileserver.UnknownFile, err
	}
	for _, line := range r.lines {
		entry, ok := parseMLSD(strings.TrimLeft(line, " "), time.Time{})
		if isComplete := entry.Size >= 0 && !entry.ModTime.IsZero(); ok && isComplete && path.Base(entry.Path) == path.Base(name) {
			return fileserver.File{Size: entry.Size, Modified: entry.ModTime}, nil
		}
	}
	return fileserver.UnknownFile, nil
}

// showMissing reports whether the errors from MLST and SIZE show that a name does not exist. ProFTPD gives the reason
// only for SIZE. That reply alone is not enough, because other servers also send it for a folder.
func showMissing(mlst, size error) bool {
	return saysMissing(mlst) || (codeOf(mlst) == codeFileUnavailable && saysMissing(size))
}

// saysMissing has to inspect the reply text, because servers use the same code for a forbidden command.
func saysMissing(err error) bool {
	r, ok := errors.AsType[*reply](err)
	return ok && r.code == codeFileUnavailable && r.mentions("no such file", "not found", "not exist", "file existence")
}

// size sends SIZE. See stat for the results.
func (c *conn) size(name string) (size int64, refusal, err error) {
	r, err := c.optional("SIZE", name)
	switch {
	case err == nil:
		return r.size(), nil, nil
	case isRefusal(err):
		return content.UnknownSize, err, nil
	}
	return content.UnknownSize, nil, err
}

// modTime sends MDTM. earlier is the error from a rejected SIZE command, or nil. The results are the same as for stat.
func (c *conn) modTime(name string, earlier error) (modified time.Time, refusal, err error) {
	if timeArgument().MatchString(name) {
		name = "./" + name
	}
	r, err := c.optional("MDTM", name)
	switch {
	case err == nil:
		return r.modified(), earlier, nil
	case !isRefusal(err):
		return time.Time{}, nil, err
	case earlier == nil, !isUnknownCommand(err):
		return time.Time{}, err, nil
	}
	return time.Time{}, earlier, nil
}

func isUnknownCommand(err error) bool {
	return codeOf(err) == codeUnknownCommand || codeOf(err) == codeNotImplemented
}

// enter changes to a folder. If the server rejects the full path, enter changes to each element in turn, as RFC 1738
// prescribes. The caller must call leave afterwards, even after an error.
func (c *conn) enter(folder string) error {
	if c.home == "" {
		r, err := c.optional("PWD", "")
		if err == nil {
			c.home = r.folder()
		} else if !isRefusal(err) {
			return err
		}
	}
	err := c.changeFolder(folder)
	steps := strings.FieldsFunc(folder, func(r rune) bool { return r == '/' })
	if strings.HasPrefix(folder, "/") {
		steps = append([]string{"/"}, steps...)
	}
	if !isPermanent(err) || len(steps) < 2 {
		return err
	}
	for _, step := range steps {
		if err := c.changeFolder(step); err != nil {
			return err
		}
	}
	return nil
}

func (c *conn) changeFolder(name string) error {
	if strings.HasPrefix(name, "~") || strings.HasPrefix(name, " ") {
		name = "./" + name // prevent tilde expansion and whitespace trimming
	}
	// Pure-FTPd sleeps longer after each consecutive failed CWD and disconnects after 50, so a series of missing names
	// would take minutes. See TestMissingNamesAreNotEntered.
	if c.missedFolder {
		if err := c.checkNotMissing(name, nil); err != nil {
			return err
		}
	}
	err := c.run("CWD", name)
	c.missedFolder = isRefusal(err)
	c.away = c.away || err == nil
	return err
}

// checkNotMissing returns the negative reply if MLST shows that name does not exist. size is the error from an earlier
// SIZE, or nil.
func (c *conn) checkNotMissing(name string, size error) error {
	_, err := c.facts(name)
	if !isRefusal(err) || c.lost || showMissing(err, size) {
		return err
	}
	return nil
}

// leave returns to the login folder. If that fails, the connection is marked as lost.
func (c *conn) leave() {
	if c.away && !c.lost {
		c.lost = c.home == "" || c.run("CWD", c.home) != nil
		c.away = c.lost
	}
}

func (c *conn) rename(from, to string) error {
	if err := c.expect(intermediate, "RNFR", from); err != nil {
		return err
	}
	return c.run("RNTO", to)
}
