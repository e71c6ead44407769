package create

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

// maxFolderConnections is the maximum value of --connections.
const maxFolderConnections = 64

// syncBuilder builds the syncs that copy folders.
type syncBuilder struct {
	*invocation
	locator   *locator
	requests  *requestBuilder
	documents *documentReader
	safeguard *safeguard
	selector  *selector
}

// build returns a sync that copies one folder into another. It opens the session only if needed for a remote, a
// checksum file, a path list or an ambiguous name.
func (b *syncBuilder) build(ctx context.Context, source, destination string) (m *pb.Sync, err error) {
	if b.sync.GetDeleteExcluded() {
		b.delete = cmp.Or(b.delete, "own")
	}
	if err := b.checkEmptyValues(); err != nil {
		return nil, err
	}
	switch {
	case b.sync.GetIgnoreErrors() && b.delete == "":
		return nil, cli.Usagef("--ignore-errors requires --delete; a sync continues after file errors by default")
	case b.sync.GetUpdate() && b.choseNotToOverwrite():
		return nil, cli.Usagef("--update cannot be used with --if-exists %s", b.ifExists)
	case (b.sync.GetRemoveSource() || b.archiveDir != "") && b.delete != "":
		return nil, cli.Usagef("--remove-source and --archive-dir cannot be used with --delete: the next run would delete the copies")
	case b.sync.GetOutbox() && b.delete != "":
		return nil, cli.Usagef("--outbox cannot be used with --delete: files could be deleted before the recipient collects them")
	case b.sync.GetMaxDelete() != "" && b.delete == "":
		return nil, cli.Usagef("--max-delete requires --delete")
	}
	b.warnAboutSuffix()
	if m, err = b.settings(); err != nil {
		return nil, err
	}

	from, err := b.locator.locateFolder(source, "SRC")
	if err != nil {
		return nil, err
	}
	to, err := b.locator.locateFolder(destination, "DST")
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(b.checkSide(&b.source, from), b.checkSide(&b.destination, to)); err != nil {
		return nil, err
	}
	if m.Template, err = b.requests.build(folders, &file{operands: &operands{from: from, to: to}}); err != nil {
		return nil, err
	}
	if b.Target.Slots > 0 && b.local() { // a batch copies many files in one slot
		m.Template.Connections = min(b.Target.Slots, cmp.Or(m.Template.GetConnections(), maxFolderConnections))
	}
	if err := b.safeguard.checkFoldersUnambiguous(ctx, source, destination, m.GetTemplate()); err != nil {
		return nil, err
	}
	if m.Filter, err = b.selector.filter(ctx, m.GetTemplate().GetSource()); err != nil {
		return nil, err
	}
	if err := b.selector.checkPatterns(m.GetFilter(), m.GetTemplate().GetSource()); err != nil {
		return nil, err
	}
	ends := &pb.Transfer{Source: m.GetTemplate().GetSource(), Destination: m.GetTemplate().GetDestination()}
	if to.Scheme().HasHost() {
		ends.Direction = pb.Transfer_UPLOAD
	}
	if err := b.checkEffects(slices.Values([]use{{Transfer: ends, folder: true}})); err != nil {
		return nil, err
	}

	if err := b.addFolderSettings(ctx, m, from, to); err != nil {
		return nil, err
	}
	isLocalPath := from.Scheme().IsLocal() && from.remote == "" && !strings.Contains(source, "://")
	if b.removesSource() && isLocalPath && endsInDots(source) {
		m.Template.Source.Url = urlIn(from.URL(), ".") // without the dot, the node rejects a symlink
	}
	return m, nil
}

// settings returns a sync initialized from the flags that do not depend on the source and destination.
func (b *syncBuilder) settings() (m *pb.Sync, err error) {
	m = proto.CloneOf(&b.sync)
	m.IfExists = existsPolicy(b.ifExists)
	m.Delete = cli.Enum[pb.Sync_Delete](pb.Sync_Delete_value, b.delete)
	m.Links = b.linkMode()
	m.EmptyDirs = b.emptyDirsOption()
	if m.Notifications, err = cli.ParseNotifications(b.notifyRun); err != nil {
		return nil, err
	}
	if m.Webhook, err = b.requests.hook(); err != nil {
		return nil, err
	}
	return m, nil
}

func (inv *invocation) linkMode() pb.Sync_Links {
	return cli.Enum[pb.Sync_Links](pb.Sync_Links_value, inv.links)
}

// emptyDirsOption returns the value of --empty-dirs, or nil if the flag is not given.
func (inv *invocation) emptyDirsOption() *bool {
	if !inv.flagSet.Changed("empty-dirs") {
		return nil
	}
	return &inv.emptyDirs
}

// addFolderSettings applies the flags that depend on the source and destination.
func (b *syncBuilder) addFolderSettings(ctx context.Context, m *pb.Sync, from, to operand) (err error) {
	if b.upload.GetInplace() {
		if !to.Scheme().InPlace {
			return cli.Usagef("--inplace requires an SFTP or FTP destination")
		}
		m.Template.Direction = pb.Transfer_UPLOAD
		m.Template.Upload = &pb.Upload{Inplace: true}
	}
	if m.BackupDir, err = b.folderBeside(to, "DST", b.backupDir, "--backup-dir"); err != nil {
		return err
	}
	if m.ArchiveDir, err = b.folderBeside(from, "SRC", b.archiveDir, "--archive-dir"); err != nil {
		return err
	}
	if !b.flagSet.Changed("checksum-file") {
		return nil
	}
	s, err := b.Target.Session(ctx, b.App)
	if err != nil {
		return err
	}
	m.Checksums, err = b.checksums(ctx, s, m.GetTemplate().GetSource())
	return err
}

// checkEmptyValues rejects empty or zero values that would silently disable their flags.
func (b *syncBuilder) checkEmptyValues() error {
	switch {
	case b.flagSet.Changed("backup-suffix") && b.sync.GetBackupSuffix() == "" && b.backupDir == "":
		return cli.Usagef("--backup-suffix must not be empty")
	case b.flagSet.Changed("backup-dir") && b.backupDir == "":
		return cli.Usagef("--backup-dir must not be empty")
	case b.flagSet.Changed("archive-dir") && b.archiveDir == "":
		return cli.Usagef("--archive-dir must not be empty")
	case b.flagSet.Changed("done-file") && b.sync.GetDoneFile() == "":
		return cli.Usagef("--done-file must not be empty")
	case b.flagSet.Changed("max-size") && b.maxSize == 0:
		return cli.Usagef("--max-size must be at least 1")
	case b.flagSet.Changed("keep-runs") && b.sync.GetKeepRuns() < 1:
		return cli.Usagef("--keep-runs must be at least 1")
	}
	return nil
}

// folderBeside resolves the value of a flag such as --archive-dir, which must name a folder on the same server as e, to
// a URL. It returns "" if value is empty.
func (b *syncBuilder) folderBeside(e operand, endName, value, flag string) (string, error) {
	if value == "" {
		return "", nil
	}
	folder, err := b.locator.locateFolder(value, flag)
	if err != nil {
		return "", err
	}
	if e.Scheme().OverNetwork() && folder.Scheme().IsLocal() && e.remote == "" && flag == "--archive-dir" {
		return "", cli.Usagef("%s must be on the same server as %s, not a local path; use a URL such as %s",
			flag, endName, urlIn(place.RedactLocation(e.URL()), path.Base(value)))
	}
	if folder.remote != e.remote {
		return "", cli.Usagef("%s and %s must use the same remote, or no remote", flag, endName)
	}
	url, _ := place.CutLogin(folder.URL())
	return url, nil
}

func (b *requestBuilder) hook() (hook *pb.Webhook, err error) {
	if b.webhook == "" {
		if b.webhookSecret != "" {
			return nil, cli.Usagef("--webhook-secret-file requires --webhook")
		}
		return nil, nil
	}
	bare, userinfo := place.CutLogin(b.webhook)
	hook = &pb.Webhook{Url: bare, Headers: login.Add(nil, userinfo)}
	hook.Secret, err = cli.ReadWebhookSecret(b.webhookSecret)
	return hook, err
}

func optionalDuration(d cli.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d.Value())
}

// warnAboutSuffix warns that a move or an outbox sync will not replace existing files. This happens if --backup-suffix
// is the same for every run, because a new backup could then overwrite an older one.
func (b *syncBuilder) warnAboutSuffix() {
	rules := plan.Rules{}
	rules.RemoveSource = b.removesSource()
	rules.Outbox = b.sync.GetOutbox()
	rules.BackupSuffix = b.sync.GetBackupSuffix()
	backupsMayCollide := rules.BackupSuffix != "" && !rules.KeepsAllBackups()
	if rules.DeliversOnce() && backupsMayCollide && b.ifExists == "" {
		b.App.Warn("existing files will not be replaced: backups could overwrite each " +
			"other; add {time} to --backup-suffix, or use --if-exists overwrite")
	}
}
