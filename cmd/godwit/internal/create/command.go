package create

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/node/config"
)

// command holds the components that this package's commands are built from. Each component depends only on those listed
// above it.
type command struct {
	*invocation
	locator    *locator
	connector  *connector
	requests   *requestBuilder
	documents  *documentReader
	safeguard  *safeguard
	wildcards  *matcher
	selector   *selector
	syncs      *syncBuilder
	stdout     *stdoutTarget
	downloader *downloader
	uploader   *uploader
	files      *fileCopier
}

// newCommand creates a command of kind k and registers its flags on cmd.
func newCommand(a *cli.App, k kind, cmd *cobra.Command) *command {
	inv := newInvocation(a)
	inv.kind = k
	inv.addFlags(k, cmd)
	return assemble(inv)
}

// assemble creates a command's components and wires them together.
func assemble(inv *invocation) *command {
	c := &command{invocation: inv}
	c.locator = &locator{invocation: inv}
	c.connector = &connector{invocation: inv, servers: map[serverKey]*server{}}
	c.requests = &requestBuilder{invocation: inv, connector: c.connector}
	c.documents = &documentReader{invocation: inv, connector: c.connector}
	c.safeguard = &safeguard{invocation: inv, locator: c.locator, requests: c.requests}
	c.wildcards = &matcher{invocation: inv, locator: c.locator, requests: c.requests, safeguard: c.safeguard}
	c.selector = &selector{invocation: inv, lists: map[string][]string{}}
	c.syncs = &syncBuilder{
		invocation: inv,
		locator:    c.locator,
		requests:   c.requests,
		documents:  c.documents,
		safeguard:  c.safeguard,
		selector:   c.selector,
	}
	c.stdout = &stdoutTarget{invocation: inv}
	c.downloader = &downloader{invocation: inv, requests: c.requests, documents: c.documents, stdout: c.stdout}
	c.uploader = &uploader{invocation: inv, requests: c.requests}
	c.files = &fileCopier{invocation: inv, stdout: c.stdout, downloader: c.downloader, uploader: c.uploader}
	return c
}

// checkBackground rejects flags that require the command to keep running when its job is detached.
func (c *command) checkBackground() error {
	c.DisableDetachIf(c.sync.GetDryRun())
	switch {
	case !c.Detached() || !c.local():
	case c.savedCookies != "":
		return cli.Usagef("--save-cookies cannot be used with --detach: cookies are saved after the download finishes")
	case c.transfer.GetWhileAttached():
		return cli.Usagef("--while-attached cannot be used with --detach")
	case c.NoStart && c.Target.Detach.HasThen():
		return cli.Usagef("--then cannot be used with --no-start; pass it to 'godwit transfer start ID --detach' instead")
	}
	c.DisableDetachIf(c.NoStart)
	return nil
}

// handler returns the function for [cobra.Command.RunE], which applies the flags and then calls run.
func (c *command) handler(run func(context.Context, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if err := cmp.Or(c.checkStandardInput(), c.safeguard.checkNotExpanded(args), c.safeguard.checkNotEmpty(c.destroys())); err != nil {
			return err
		}
		c.CustomID = c.transfer.GetId() != ""
		c.Target.NeedsNoRecords = c.needsNoRecords()
		c.ssh.App = c.App
		c.ssh.Personal = c.local()
		c.places.TypedEndpoint = c.isTyped("source-endpoint-url")
		c.places.TypedProfile = c.isTyped("source-profile")
		return c.RunWithTimeout(cmd.Context(), func(ctx context.Context) error {
			c.checks = listChecks{ctx: ctx, shown: time.Now(), memoryLimit: int64(config.OwnMemory().Limit)}
			if c.input != "" && !c.Quiet.Quiet && !c.Quiet.NoProgress {
				c.checks.progress = c.App.Stderr
			}
			if err := c.checkBackground(); err != nil {
				return err
			}
			// Load the cookies first. The node needs them when the session is opened, and looking up a remote may open
			// the session.
			if err := c.connector.loadCookies(); err != nil {
				return err
			}
			defer c.places.Connect(ctx, c.App, &c.Target)()
			ctx = client.WithRetryUnavailable(ctx, c.retriesUnavailable())
			return run(client.WithPlaceRetries(ctx, c.retries, c.waitPrinter()), args)
		})
	}
}

// needsNoRecords reports whether the command only reads its source, and no other command or job has a part in it.
func (c *command) needsNoRecords() bool {
	stateful := []string{"group", "completion-group", "no-start", "method", "body", "data-raw", "data-binary"}
	onlyReads := slices.Contains([]kind{getCmd, lsCmd, checkCmd}, c.kind)
	return onlyReads && !slices.ContainsFunc(stateful, c.App.Given)
}
