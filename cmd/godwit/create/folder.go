package create

import (
	"path"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/login"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// syncFlags are the flags that say which files a sync selects and what it does with them.
type syncFlags struct {
	include, exclude, excludeFrom, filesFrom []string
	minSize, maxSize                         cli.Bytes
	minAge, maxAge                           cli.Duration

	compare, ifExists, links     string
	delete, maxDelete, backupDir string
	perms, dryRun, inPlace       bool
	webhook, secretFile, exec    string
	notify                       []string
}

func (f *syncFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringArrayVar(&f.include, "include", nil, "copy only paths that match this `pattern`, such as '*.csv' (repeatable)")
	fs.StringArrayVar(&f.exclude, "exclude", nil, "skip paths that match this `pattern`, even if included (repeatable)")
	fs.StringArrayVar(&f.excludeFrom, "exclude-from", nil, "read exclude patterns from this `file`, one per line (repeatable)")
	fs.StringArrayVar(&f.filesFrom, "files-from", nil, "copy only the paths listed in this `file`, one per line (repeatable)")
	fs.Var(&f.minSize, "min-size", "skip files smaller than this")
	fs.Var(&f.maxSize, "max-size", "skip files larger than this, such as 2G")
	fs.Var(&f.minAge, "min-age", "skip files modified less than this long ago, such as 10m")
	fs.Var(&f.maxAge, "max-age", "skip files modified more than this long ago, such as 7d")
	cli.AddWord(cmd, &f.compare, "compare", "", "how to detect changes (default version)", "version", "checksum", "size")
	addIfExists(cmd, &f.ifExists, "what to do with a different file at DST (default overwrite)")
	cli.AddWord(cmd, &f.delete, "delete", "", "delete synced files that are gone from SRC; with =all, any extra file", "own", "all")
	fs.Lookup("delete").NoOptDefVal = "own"
	fs.StringVar(&f.maxDelete, "max-delete", "", "wait for approval if a run would delete more than `N|P%|off` files (default 10% if more than 100 files)")
	fs.StringVar(&f.backupDir, "backup-dir", "", "move replaced and deleted files to this `folder` outside DST")
	cli.AddWord(cmd, &f.links, "links", "", "what to do with symbolic links (default skip)", "skip", "keep", "follow")
	fs.BoolVar(&f.perms, "perms", false, "copy permission bits between local folders")
	fs.BoolVar(&f.inPlace, "inplace", false, "write directly to the final names, for SFTP and FTP servers that refuse renames")
	fs.BoolVar(&f.dryRun, "dry-run", false, "list what a run would do, and change nothing")
	fs.StringVar(&f.webhook, "webhook", "", "call this `URL` at the end of each run")
	fs.StringVar(&f.secretFile, "webhook-secret-file", "", "`file` with the secret that signs webhook requests, whsec_… (default: a new secret)")
	fs.StringVar(&f.exec, "exec", "", "after each run, run the command with this `NAME` in the server's configuration")
	fs.StringArrayVar(&f.notify, "notify", nil, "send a `message` at the end of each run: 'CHANNEL:SUCCESS|FAILURE' (repeatable)")
}

// message converts the flags to a Sync message. The name, the template, the backup folder and the
// checksums are left unset.
func (f *syncFlags) message(given *pflag.FlagSet) (m *pb.Sync, err error) {
	m = &pb.Sync{
		Compare: cli.Enum[pb.Sync_Compare](pb.Sync_Compare_value, f.compare), IfExists: existsPolicy(f.ifExists),
		Delete: cli.Enum[pb.Sync_Delete](pb.Sync_Delete_value, f.delete), MaxDelete: f.maxDelete,
		Links: cli.Enum[pb.Sync_Links](pb.Sync_Links_value, f.links), Perms: f.perms, DryRun: f.dryRun,
		Exec: f.exec,
	}
	switch {
	case given.Changed("backup-dir") && f.backupDir == "":
		return nil, cli.Usagef("--backup-dir is empty, so no file would be kept")
	case given.Changed("max-size") && f.maxSize == 0:
		return nil, cli.Usagef("--max-size must be at least 1")
	case f.maxDelete != "" && f.delete == "":
		return nil, cli.Usagef("--max-delete needs --delete")
	}
	if m.Filter, err = f.filter(); err != nil {
		return nil, err
	}
	if m.Notifications, err = cli.ParseNotifications(f.notify); err != nil {
		return nil, err
	}
	m.Webhook, err = f.hook()
	return m, err
}

func (f *syncFlags) filter() (*pb.SyncFilter, error) {
	m := &pb.SyncFilter{
		Include: f.include, Exclude: f.exclude, MinSize: int64(f.minSize), MaxSize: int64(f.maxSize),
		MinAge: optionalDuration(f.minAge), MaxAge: optionalDuration(f.maxAge),
	}
	for _, name := range f.excludeFrom {
		text, err := cli.File{Flag: "--exclude-from", Name: name}.Text()
		if err != nil {
			return nil, err
		}
		m.Exclude = append(m.Exclude, listedPatterns(text)...)
	}
	for _, name := range f.filesFrom {
		text, err := cli.File{Flag: "--files-from", Name: name}.Text()
		if err != nil {
			return nil, err
		}
		m.Files = append(m.Files, listedPaths(text)...)
	}
	if len(f.filesFrom) > 0 && len(m.GetFiles()) == 0 {
		return nil, cli.Usagef("--files-from: the list has no paths")
	}
	return m, nil
}

// listedPaths returns the path on each line. A name may begin with # or a space, so there are no comments.
func listedPaths(text string) (paths []string) {
	for line := range strings.SplitSeq(text, "\n") {
		if line != "" {
			paths = append(paths, strings.TrimPrefix(path.Clean(line), "/"))
		}
	}
	return paths
}

func (f *syncFlags) hook() (hook *pb.Webhook, err error) {
	if f.webhook == "" {
		if f.secretFile != "" {
			return nil, cli.Usagef("--webhook-secret-file needs --webhook")
		}
		return nil, nil
	}
	bare, userinfo := place.CutLogin(f.webhook)
	hook = &pb.Webhook{Url: bare, Headers: login.Add(nil, userinfo)}
	if f.secretFile != "" {
		if hook.Secret, err = cli.ReadSecret("--webhook-secret-file", f.secretFile); err == nil && hook.GetSecret() == "" {
			err = cli.Usagef("--webhook-secret-file: the file is empty")
		}
	}
	return hook, err
}

// syncScopes returns the conditions of a sync flag. Flags for the connection and the command have
// the same conditions as in get.
func syncScopes(flag string) []condition {
	switch flag {
	case "if-exists", "checksum-file":
		return nil
	case "notify":
		return []condition{{withServer.holds, withServer.otherwise, true}}
	case "header":
		return []condition{{notInStore.holds, notInStore.otherwise, true}}
	}
	return flagScopes[flag]
}
