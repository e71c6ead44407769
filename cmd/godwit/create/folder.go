package create

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/login"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// syncRequest makes the request that copies one folder into another. It opens the session only for a
// remote, a checksum file, a list of paths, or a name with two readings.
func (c *command) syncRequest(ctx context.Context, source, destination string) (m *pb.Sync, err error) {
	if c.sync.GetDeleteExcluded() {
		c.delete = cmp.Or(c.delete, "own")
	}
	switch {
	case c.flagSet.Changed("backup-suffix") && c.sync.GetBackupSuffix() == "" && c.backupDir == "":
		return nil, cli.Usagef("--backup-suffix is empty, so no file would be kept")
	case c.sync.GetIgnoreErrors() && c.delete == "":
		return nil, cli.Usagef("--ignore-errors needs --delete; a run always continues after a file has failed")
	case c.sync.GetUpdate() && c.ifExists != "" && c.ifExists != "overwrite":
		return nil, cli.Usagef("--update replaces older files; it cannot be combined with --if-exists %s", c.ifExists)
	case c.flagSet.Changed("backup-dir") && c.backupDir == "":
		return nil, cli.Usagef("--backup-dir is empty, so no file would be kept")
	case c.flagSet.Changed("archive-dir") && c.archiveDir == "":
		return nil, cli.Usagef("--archive-dir is empty, so no file would be kept")
	case (c.sync.GetRemoveSource() || c.archiveDir != "") && c.delete != "":
		return nil, cli.Usagef("--remove-source and --archive-dir cannot be combined with --delete: the next run would delete the copies")
	case c.sync.GetOutbox() && !c.removesSource():
		return nil, cli.Usagef("--outbox needs --remove-source; a sync that keeps its sources copies a missing file again")
	case c.flagSet.Changed("max-size") && c.maxSize == 0:
		return nil, cli.Usagef("--max-size must be at least 1")
	case c.sync.GetMaxDelete() != "" && c.delete == "":
		return nil, cli.Usagef("--max-delete needs --delete")
	}
	c.warnAboutSuffix()
	m = proto.CloneOf(&c.sync)
	m.IfExists = existsPolicy(c.ifExists)
	m.StableFor = optionalDuration(c.stableFor)
	m.Compare = cli.Enum[pb.Sync_Compare](pb.Sync_Compare_value, c.compare)
	m.Delete = cli.Enum[pb.Sync_Delete](pb.Sync_Delete_value, c.delete)
	m.Links = cli.Enum[pb.Sync_Links](pb.Sync_Links_value, c.links)
	if m.Notifications, err = cli.ParseNotifications(c.notifyRun); err != nil {
		return nil, err
	}
	if m.Webhook, err = c.hook(); err != nil {
		return nil, err
	}

	from, err := c.locateFolder(source, "SRC")
	if err != nil {
		return nil, err
	}
	to, err := c.locateFolder(destination, "DST")
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(c.checkSide(&c.source, from), c.checkSide(&c.destination, to)); err != nil {
		return nil, err
	}
	if m.Template, err = c.request(folders, &file{from: from, to: to}); err != nil {
		return nil, err
	}
	if err := c.checkFolderReadings(ctx, source, destination, m.GetTemplate()); err != nil {
		return nil, err
	}
	if m.Filter, err = c.filter(ctx, m.GetTemplate().GetSource()); err != nil {
		return nil, err
	}
	if err := c.checkPatterns(m.GetFilter(), m.GetTemplate().GetSource()); err != nil {
		return nil, err
	}
	ends := &pb.Transfer{Source: m.GetTemplate().GetSource(), Destination: m.GetTemplate().GetDestination()}
	if to.Scheme().HasHost() {
		ends.Direction = pb.Transfer_UPLOAD
	}
	if err := c.checkEffects([]use{{Transfer: ends, folder: true}}); err != nil {
		return nil, err
	}

	if c.upload.GetInplace() {
		if !to.Scheme().InPlace {
			return nil, cli.Usagef("--inplace needs a DST on an SFTP or FTP server")
		}
		m.Template.Direction = pb.Transfer_UPLOAD
		m.Template.Upload = &pb.Upload{Inplace: true}
	}
	if m.BackupDir, err = c.folderBeside(to, "DST", c.backupDir, "--backup-dir"); err != nil {
		return nil, err
	}
	if m.ArchiveDir, err = c.folderBeside(from, "SRC", c.archiveDir, "--archive-dir"); err != nil {
		return nil, err
	}
	if c.flagSet.Changed("checksum-file") {
		s, err := c.Target.Session(ctx, c.App)
		if err != nil {
			return nil, err
		}
		if m.Checksums, err = c.checksums(ctx, s, m.GetTemplate().GetSource()); err != nil {
			return nil, err
		}
	}
	if c.removesSource() && from.Scheme().IsLocal() && from.remote == "" && !strings.Contains(source, "://") && endsInDots(source) {
		m.Template.Source.Url = urlIn(from.URL(), ".") // the node refuses a link without the dot
	}
	return m, nil
}

// folderBeside returns the URL for the value of a flag that names a folder on the server of an end, or ""
// if the value is empty.
func (c *command) folderBeside(e end, endName, value, flag string) (string, error) {
	if value == "" {
		return "", nil
	}
	folder, err := c.locateFolder(value, flag)
	if err != nil {
		return "", err
	}
	if e.Scheme().IsRemote() && folder.Scheme().IsLocal() && e.remote == "" && flag == "--archive-dir" {
		return "", cli.Usagef("%s is a local path, but must be on the server of %s; give a URL, such as %s",
			flag, endName, urlIn(place.ShownLocation(e.URL()), path.Base(value)))
	}
	if folder.remote != e.remote {
		return "", cli.Usagef("%s and %s must both be in the same remote, or in none", flag, endName)
	}
	url, _ := place.CutLogin(folder.URL())
	return url, nil
}

func (c *command) filter(ctx context.Context, source *pb.Endpoint) (*pb.SyncFilter, error) {
	included, err := c.readLists("--include-from", c.includeFrom, cli.File.Lines)
	if err != nil {
		return nil, err
	}
	excluded, err := c.readLists("--exclude-from", c.excludeFrom, cli.File.Lines)
	if err != nil {
		return nil, err
	}
	paths, err := c.readLists("--files-from", c.filesFrom, cli.File.Names)
	if err != nil {
		return nil, err
	}
	if paths, err = c.selectedPaths(ctx, source, paths); err != nil {
		return nil, err
	}
	m := &pb.SyncFilter{
		Include: slices.Concat(c.include, listedPatterns(included)),
		Exclude: slices.Concat(c.exclude, listedPatterns(excluded)),
		Files:   paths,
		MinSize: int64(c.minSize),
		MaxSize: int64(c.maxSize),
		MinAge:  optionalDuration(c.minAge),
		MaxAge:  optionalDuration(c.maxAge),
	}
	switch { // an empty list would select everything
	case len(c.includeFrom) > 0 && len(m.GetInclude()) == 0:
		return nil, cli.Usagef("--include-from: the list has no patterns")
	case len(c.filesFrom) > 0 && len(m.GetFiles()) == 0:
		return nil, cli.Usagef("--files-from: the list has no paths")
	}
	return m, nil
}

// readLists returns the items in the files of a flag: their lines, or with --from0 the texts between
// zero bytes.
func (c *command) readLists(flag string, names []string, read func(cli.File) ([]string, error)) ([]string, error) {
	if all, found := c.lists[flag]; found {
		return all, nil
	}
	if c.from0 {
		read = cli.File.ZeroSeparated
	}
	var all []string
	for _, name := range names {
		items, err := read(cli.File{Flag: flag, Name: name, Stdin: c.App.Stdin})
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(items, func(item string) bool { return strings.Contains(item, "\x00") }) {
			return nil, cli.Usagef("%s: the list has zero bytes; if they separate its items, add --from0", flag)
		}
		all = append(all, items...)
	}
	c.lists[flag] = all
	return all, nil
}

func (c *command) hook() (hook *pb.Webhook, err error) {
	if c.webhook == "" {
		if c.webhookSecret != "" {
			return nil, cli.Usagef("--webhook-secret-file needs --webhook")
		}
		return nil, nil
	}
	bare, userinfo := place.CutLogin(c.webhook)
	hook = &pb.Webhook{Url: bare, Headers: login.Add(nil, userinfo)}
	if c.webhookSecret != "" {
		if hook.Secret, err = cli.ReadSecret("--webhook-secret-file", c.webhookSecret); err == nil && hook.GetSecret() == "" {
			err = cli.Usagef("--webhook-secret-file: the file is empty")
		}
	}
	return hook, err
}

func optionalDuration(d cli.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d.Value())
}

// warnAboutSuffix explains why a move will not use its backup suffix.
func (c *command) warnAboutSuffix() {
	rules := syncs.Rules{}
	rules.RemoveSource = c.removesSource()
	rules.BackupSuffix = c.sync.GetBackupSuffix()
	if rules.RemoveSource && rules.BackupSuffix != "" && !rules.KeepsAllBackups() && c.ifExists == "" {
		c.App.Warn("this move replaces no file: without {time} in --backup-suffix, one backup would replace another; " +
			"add {time}, or accept that with --if-exists overwrite")
	}
}
