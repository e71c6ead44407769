package create

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/login"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/request"
)

// kind is a command, or a set of commands.
type kind uint16

const (
	getCmd kind = 1 << iota
	putCmd
	cpCmd
	mvCmd
	syncCmd
	createCmd // sync create
	lsCmd
	checkCmd
	rmCmd

	copyCmds = cpCmd | mvCmd
	fileCmds = getCmd | putCmd | copyCmds
	syncCmds = syncCmd | createCmd
	// folderCmds can copy a folder, and selectCmds can select among its files.
	folderCmds = getCmd | copyCmds | syncCmds
	selectCmds = folderCmds | checkCmd | rmCmd
	allCmds    = fileCmds | syncCmds | lsCmd | checkCmd | rmCmd
)

// route is a way of copying, or a set of them.
type route uint8

const (
	// downloads go to a folder or a bucket.
	downloads route = 1 << iota
	// uploads go to a server. So does standard input, and whatever put sends.
	uploads
	// folders are copied by a sync.
	folders

	singleFiles = downloads | uploads
)

// command is one invocation of a command of this package.
type command struct {
	submit.Job
	options
	// flagSet has the flags of the command, and rows their rows of the table, by name.
	flagSet *pflag.FlagSet
	rows    map[string]flag

	// moves reports that the command is mv, and removes that it is rm.
	moves, removes bool
	// lists has what readLists has read, by flag, because a pipe can be read only once.
	lists map[string][]string
	// servers and netrc are what loadServer has loaded.
	servers map[serverKey]*server
	netrc   login.Netrc
	// body is the content of --body, and checksum the digest of --checksum for downloads.
	body     []byte
	checksum content.Checksums
	// toStdout reports that the download goes to standard output. stdoutLock prevents other commands
	// from using its file.
	toStdout   bool
	stdoutLock *os.File
	// folderGiven reports that folder is the argument after a list, not the value of --directory-prefix.
	folderGiven bool
	// warned has the warnings printed so far.
	warned map[string]bool
}

// options has the values of the flags; see flagTable for their meaning.
type options struct {
	// These messages have the values that go into a request as they are.
	transfer pb.Transfer
	upload   pb.Upload
	sync     pb.Sync

	// The ends and their servers.
	places                   address.Places
	source, destination      side
	both                     serverFlags
	headers                  []string
	noProxy                  string
	proxyInsecure            bool
	digest                   digestFlag
	firstByte                time.Duration
	cookieFile, savedCookies string
	ssh                      login.SSHSettings

	// All routes.
	ifExists, priority, cost string
	limitRate                cli.Rate
	totalRate                totalRate
	retries                  int32
	start                    cli.StartTime
	labels                   []string
	sums                     string
	s3Headers                []string
	storageClass             string

	// Single files.
	input, checksumText      string
	partSize                 cli.Bytes
	notify                   []string
	resolver, resolverSecret string
	attentionTTL             time.Duration

	// Downloads. out is relative to folder.
	out, folder, base  string
	partial, bodyFile  string
	mirrors            []string
	contentDisposition bool

	// Uploads.
	form      []string
	related   bool
	presigned string

	// Folders.
	recursive                           bool
	include, exclude                    []string
	includeFrom, excludeFrom, filesFrom []string
	from0                               bool
	minSize, maxSize                    cli.Bytes
	minAge, maxAge                      cli.Duration
	compare, links                      string
	delete, backupDir                   string
	archiveDir                          string
	stableFor                           cli.Duration
	webhook, webhookSecret              string
	notifyRun                           []string
	every                               cli.Duration
	cron                                string
	replace                             bool

	// Listings, comparisons and removals.
	after        string
	listStyle    cli.ListStyle
	content, yes bool
	glob         bool
}

// newCommand gives cmd the flags of its kind, and makes it call run.
func newCommand(a *cli.App, k kind, cmd *cobra.Command, run func(*command, context.Context, []string) error) *command {
	c := &command{
		Job:     submit.Job{App: a},
		servers: map[serverKey]*server{},
		lists:   map[string][]string{},
		warned:  map[string]bool{},
	}
	c.source = side{prefix: "source-", noun: "source"}
	c.destination = side{prefix: "dest-", noun: "destination"}
	c.retries = request.DefaultRetries
	c.addFlags(k, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := c.checkStandardInput(); err != nil {
			return err
		}
		c.CustomID = c.transfer.GetId() != ""
		c.ssh.App = a
		c.ssh.Personal = c.local()
		c.places.TypedEndpoint = c.isTyped("source-endpoint-url")
		c.places.TypedProfile = c.isTyped("source-profile")
		return c.RunWithTimeout(cmd.Context(), func(ctx context.Context) error {
			// The node needs the cookies when the session opens, which the lookup of a remote may cause.
			if err := c.loadCookies(); err != nil {
				return err
			}
			defer c.places.Connect(ctx, a, &c.Target)()
			return run(c, ctx, args)
		})
	}
	return c
}

// local reports whether the command does the work itself, so that paths are those of this machine.
func (c *command) local() bool { return len(c.Target.Servers) == 0 }

// warn prints a warning once. Warnings concern skipped checks, so --quiet does not hide them.
func (c *command) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !c.warned[text] {
		c.warned[text] = true
		c.App.Warn(text)
	}
}
