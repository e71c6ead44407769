package node

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"godwit/node/config"
	"godwit/node/secret"
)

// notifyHangup returns a channel of SIGHUPs, and what ends it. A node with
// nothing to reload leaves the signal to its program: a hangup ends a get, but not serve.
func (n *Node) notifyHangup() (<-chan os.Signal, func()) {
	hangup := make(chan os.Signal, 1)
	if n.tokens != nil || n.cert != nil || n.cfg.Reload != nil || n.audit != nil {
		signal.Notify(hangup, syscall.SIGHUP)
	}
	return hangup, func() { signal.Stop(hangup) }
}

// lookAgain is how often the node looks whether its files have changed: where they
// are mounted, nobody can send it a signal.
const lookAgain = time.Minute

// reloadOn reloads at each signal and when a file has changed, until ctx ends.
func (n *Node) reloadOn(ctx context.Context, hangup <-chan os.Signal) error {
	ticker := time.NewTicker(lookAgain)
	defer ticker.Stop()
	seen := n.files()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			if slices.EqualFunc(n.files(), seen, unchanged) {
				continue
			}
		case <-hangup:
		}
		// Before they are read: what changes meanwhile is read again. What could not be
		// read is, too: no file may have changed when it can be.
		now := n.files()
		if err := n.Reload(); err != nil {
			n.cfg.Logger.WarnContext(ctx, "reload failed, what could not be read stays as it was", slog.Any("error", err))
			seen = nil
			continue
		}
		seen = now
		n.cfg.Logger.InfoContext(ctx, "tokens, certificate and links were read again")
	}
}

// files describes what Reload reads, nil for a file that is not there.
func (n *Node) files() []os.FileInfo {
	var out []os.FileInfo
	for _, path := range []string{n.cfg.APITokenFile, n.cfg.TLSCert, n.cfg.TLSKey, n.cfg.File} {
		info, err := os.Stat(path)
		if err != nil {
			info = nil
		}
		out = append(out, info)
	}
	return out
}

// unchanged compares the files as well: two that were written together have one time, and
// often one size.
func unchanged(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size()
}

// Reload reads the token file, the certificate and the limits of links again, and reopens the audit
// log. What cannot be read stays as it was.
func (n *Node) Reload() error {
	failures := []error{n.audit.Reopen()}
	if n.tokens != nil {
		content, err := secret.Read(n.cfg.APITokenFile, secret.OtherBits)
		if err == nil {
			err = n.tokens.Replace(content)
		}
		if err != nil {
			failures = append(failures, &config.Error{Key: "api-token-file", Message: "cannot be used", Err: err})
		}
	}
	if n.cert != nil {
		failures = append(failures, n.cert.Reload())
	}
	if n.cfg.Reload != nil {
		failures = append(failures, n.reloadLinks())
	}
	return errors.Join(failures...)
}

func (n *Node) reloadLinks() error {
	cfg, err := n.cfg.Reload()
	if err != nil {
		return err
	}
	limits, err := cfg.Limits()
	if err == nil {
		n.links.Set(limits)
	}
	return err
}
