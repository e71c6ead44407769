package create

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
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
	setCmd    // sync set, which also has some flags of sync create; see [flag.isIn]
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

// invocation is what all parts of a command share: its flags, its output, and where its work runs.
type invocation struct {
	submit.Runner
	options
	kind kind
	// flagSet has the flags of the command, and rows their rows of the table, by name.
	flagSet *pflag.FlagSet
	rows    map[string]flag

	// moves reports that the command is mv, and removes that it is rm.
	moves, removes bool
	// warned has the warnings printed so far.
	warned map[string]bool
	checks listChecks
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
	sftpMode                 string
	hostLimits               cli.HostLimits

	// All routes.
	ifExists, priority, cost string
	limitRate                cli.Rate
	totalRate                totalRate
	retries                  int32
	retryFor                 time.Duration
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
	out                cli.Out
	folder, base       string
	partial, bodyFile  string
	mirrors            []string
	contentDisposition bool
	forceDirectories   bool
	skipInvalid        bool
	urlColumn          string
	maxTime            time.Duration
	curl               curlFlags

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
	links                               string
	delete, backupDir                   string
	archiveDir                          string
	webhook, webhookSecret              string
	notifyRun                           []string
	every                               cli.Duration
	cron                                string
	unset                               []string
	replace                             bool

	// Listings, comparisons and removals.
	after                string
	listStyle            cli.ListStyle
	content, oneWay, yes bool
	glob                 bool
}

func newInvocation(a *cli.App) *invocation {
	inv := &invocation{Runner: submit.Runner{App: a}, warned: map[string]bool{}, checks: listChecks{ctx: context.Background()}}
	inv.source = side{prefix: "source-", noun: "source"}
	inv.destination = side{prefix: "dest-", noun: "destination"}
	inv.retries = request.DefaultRetries
	return inv
}

// local reports whether the command does the work itself, so that paths are those of this machine.
func (inv *invocation) local() bool { return len(inv.Target.Servers) == 0 }

// warn prints a warning once. Warnings concern skipped checks, so --quiet does not hide them.
func (inv *invocation) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !inv.warned[text] {
		inv.warned[text] = true
		inv.App.Warn(text)
	}
}

// removesSource reports whether the command moves files.
func (inv *invocation) removesSource() bool {
	return inv.moves || inv.sync.GetRemoveSource() || inv.archiveDir != ""
}

// destroys reports whether the command removes files at either end.
func (inv *invocation) destroys() bool {
	return inv.removes || inv.removesSource() || inv.delete != "" || inv.sync.GetDeleteExcluded()
}
