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

// kind is a bit set of commands.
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
	// folderCmds can copy a folder. selectCmds can filter a folder's files.
	folderCmds = getCmd | copyCmds | syncCmds
	selectCmds = folderCmds | checkCmd | rmCmd
	allCmds    = fileCmds | syncCmds | lsCmd | checkCmd | rmCmd
)

// route is a bit set of the ways in which a command can copy: download, upload or folder sync.
type route uint8

const (
	// downloads are single-file copies to a local folder or a bucket.
	downloads route = 1 << iota
	// uploads are single-file copies to a server. They include all copies from standard input and all copies made by
	// put.
	uploads
	// folders are copies of whole folders, which are performed by a sync.
	folders

	singleFiles = downloads | uploads
)

// invocation is the state shared by all of a command's components: its flags, its output and the node that runs its
// jobs.
type invocation struct {
	submit.Runner
	options
	kind kind
	// flagSet holds the command's flags. rows maps their names to their rows in the flag table.
	flagSet *pflag.FlagSet
	rows    map[string]flag

	// moves is true for the mv command, and removes is true for the rm command.
	moves, removes bool
	// warned is the set of warnings already printed.
	warned map[string]bool
	checks listChecks
}

// options holds the flag values; see flagTable for their meaning.
type options struct {
	// These messages hold the flag values that are copied into requests unchanged.
	transfer pb.Transfer
	upload   pb.Upload
	sync     pb.Sync

	// Endpoint and server options.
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

	// Options for all routes.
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

	// Single-file options.
	input, checksumText      string
	partSize                 cli.Bytes
	notify                   []string
	resolver, resolverSecret string
	attentionTTL             time.Duration

	// Download options. If out is a relative path, it is resolved against folder.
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

	// Upload options.
	form      []string
	related   bool
	presigned string

	// expandedWildcard is set once cp or mv has expanded a wildcard into single files, to which --links applies.
	expandedWildcard bool

	// Folder options.
	recursive                           bool
	include, exclude                    []string
	includeFrom, excludeFrom, filesFrom []string
	from0                               bool
	minSize, maxSize                    cli.Bytes
	minAge, maxAge                      cli.Duration
	links                               string
	emptyDirs                           bool
	delete, backupDir                   string
	archiveDir                          string
	webhook, webhookSecret              string
	notifyRun                           []string
	every                               cli.Duration
	cron                                string
	unset                               []string
	replace                             bool

	// Options for ls, check and rm.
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

// local reports whether the command runs without --server, so that paths refer to this machine.
func (inv *invocation) local() bool { return len(inv.Target.Servers) == 0 }

// warn prints a warning once. These warnings report skipped checks, so --quiet does not suppress them.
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

// destroys reports whether the command removes files from the source or destination.
func (inv *invocation) destroys() bool {
	deletesAtDestination := inv.delete != "" || inv.sync.GetDeleteExcluded()
	return inv.removes || inv.removesSource() || deletesAtDestination
}
