package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"godwit/node/config"
	"godwit/node/secret"
)

// notifyHangup returns a channel of SIGHUPs, and a function that stops the notifications. A command's node leaves the
// signal to the program: SIGHUP terminates godwit get, but not godwit serve.
func (n *Node) notifyHangup() (<-chan os.Signal, func()) {
	hangup := make(chan os.Signal, 1)
	if !n.role.foreground && n.cfg.Host == nil {
		signal.Notify(hangup, syscall.SIGHUP)
	}
	return hangup, func() { signal.Stop(hangup) }
}

// lookAgain is how often the node polls reloadable files for changes, since updates to mounted files do not trigger a
// signal.
const lookAgain = time.Minute

// reloadOn reloads on each signal and whenever a file changes, until ctx is done.
func (n *Node) reloadOn(ctx context.Context, hangup <-chan os.Signal) error {
	tick := time.Tick(lookAgain)
	seen := n.files()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
			if slices.EqualFunc(n.files(), seen, unchanged) {
				continue
			}
		case <-hangup:
		}
		// Stat the files before reading them, so that a change in between causes another reload. A
		// failed reload is repeated too, because a file may become readable without changing.
		now := n.files()
		if err := n.Reload(); err != nil {
			seen = nil
			continue
		}
		seen = now
		n.cfg.Logger.InfoContext(ctx, "reloaded keys, tokens, certificate and limits")
	}
}

// files returns the file info of each file that Reload reads, with nil for a missing file.
func (n *Node) files() []os.FileInfo {
	var out []os.FileInfo
	for _, path := range []string{n.cfg.APITokenFile, n.cfg.TLSCert, n.cfg.TLSKey, n.cfg.TLSCA, n.cfg.File, n.keyFile()} {
		info, _ := os.Stat(path)
		out = append(out, info)
	}
	return out
}

// unchanged reports whether a and b describe the same, unmodified file. It also checks os.SameFile, because different
// files that were written together have the same modification time and often the same size.
func unchanged(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size()
}

// Reload rereads the secrets keys, the token file, the certificate, the CAs and the limits of links and hosts, and
// reopens the audit log. A file that cannot be read, or has an invalid setting, changes nothing.
func (n *Node) Reload() error {
	failures := []error{n.audit.Reopen()}
	if n.tokens != nil {
		content, err := secret.Read(n.cfg.APITokenFile, secret.OtherBits)
		if err == nil {
			err = n.tokens.Replace(content)
		}
		if err != nil {
			failures = append(failures, &config.Error{Key: "api-token-file", Message: "cannot load tokens", Err: err})
		}
	}
	if n.cert != nil {
		failures = append(failures, n.cert.Reload())
		n.warnOfCertificate()
	}
	if n.cfg.Reload != nil {
		failures = append(failures, n.reloadLimits())
	}
	err := errors.Join(append(failures, n.reloadKeys())...)
	if err != nil {
		err = fmt.Errorf("reload failed, keeping previous values for the affected settings: %w", err)
	}
	n.tell() // the tokens or keys may have changed
	n.metrics.Reloaded(err == nil)
	n.warn(warnReload, err)
	return err
}

func (n *Node) reloadLimits() error {
	cfg, err := n.cfg.Reload()
	if err != nil {
		return err
	}
	ignored, err := n.cfg.NeedRestart(cfg)
	if err != nil {
		return err
	}
	if err := n.setLimits(&cfg); err != nil {
		return err
	}
	var restart error
	if len(ignored) > 0 {
		restart = fmt.Errorf("restart required to apply changed settings: %s", strings.Join(ignored, ", "))
	}
	n.warn(warnRestart, restart)
	return nil
}

// setLimits applies the limits of links and hosts. If any of them is invalid, it changes nothing.
func (n *Node) setLimits(cfg *config.Config) error {
	links, linksErr := cfg.Limits()
	rules, hostsErr := cfg.HostRules()
	if err := errors.Join(linksErr, hostsErr); err != nil {
		return err
	}
	n.links.Set(links)
	n.hostRules.Store(rules)
	n.hostLimits.Store(cfg.HostLimitsHash())
	return nil
}
