package syncio_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
)

var endsWithSFTP = [][2]string{{"file", "sftp"}, {"sftp", "file"}, {"sftp", "sftp"}}

func (p *side) chmodAll(modes map[string]fs.FileMode) {
	for name, mode := range modes {
		must(p.T, os.Chmod(filepath.Join(p.folder, name), mode))
	}
}

// answerChmod makes an SFTP server answer each change of attributes with a status, and change nothing.
func (p *side) answerChmod(status sftptest.Status) {
	p.sftp.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "setstat" {
			return status
		}
		serve()
		return sftptest.OK
	})
}

func TestPermsOverSFTP(t *testing.T) {
	for _, ends := range endsWithSFTP {
		t.Run(ends[0]+" to "+ends[1], func(t *testing.T) {
			p := newPair(t, ends[0], ends[1])
			p.spec.Perms = true
			deploy := func(modes map[string]fs.FileMode, want ...string) {
				t.Helper()
				p.from.chmodAll(modes)
				p.run(want...)
				if errs := p.Folders(nil).Finish(t.Context()); errs != nil {
					t.Fatal(errs)
				}
				for name, mode := range modes {
					info, err := os.Stat(filepath.Join(p.to.folder, name))
					must(t, err)
					if info.Mode().Perm() != mode {
						t.Errorf("run %d: %s has the mode %o, want %o", p.number, name, info.Mode().Perm(), mode)
					}
				}
			}
			p.from.put("d/page", "x")
			p.from.put("secret", "y")
			deploy(map[string]fs.FileMode{"d": 0o700, "d/page": 0o600, "secret": 0o666}, "d/page=new", "secret=new")
			deploy(map[string]fs.FileMode{"d": 0o775, "d/page": 0o755, "secret": 0o600})
			p.from.put("d/page", "edited")
			deploy(map[string]fs.FileMode{"d": 0o555, ".": 0o751, "d/page": 0o444}, "d/page=changed")
			p.from.chmodAll(map[string]fs.FileMode{"d": 0o755, "d/page": 0o644})
			p.from.put("d/page", "in a read-only folder")
			deploy(map[string]fs.FileMode{"d": 0o755, "d/page": 0o664}, "d/page=changed")
		})
	}
}

func (p *side) mode(name string) fs.FileMode {
	info, err := os.Stat(filepath.Join(p.folder, name))
	must(p.T, err)
	return info.Mode().Perm()
}

func TestPrivateStaysPrivateOverSFTP(t *testing.T) {
	for _, ends := range endsWithSFTP {
		t.Run(ends[0]+" to "+ends[1], func(t *testing.T) {
			p := newPair(t, ends[0], ends[1])
			modes := map[string]fs.FileMode{".": 0o755, "home": 0o700, "home/inner": 0o755, "open": 0o755, "open/group": 0o750, "shared": 0o700}
			for _, name := range []string{"home/inner/f", "open/group/f", "shadow", "shared/f"} {
				p.from.put(name, "x")
			}
			if os.Geteuid() == 0 { // no other user can read the file
				modes["shadow"] = 0
			}
			p.from.chmodAll(modes)
			must(t, os.MkdirAll(filepath.Join(p.to.folder, "shared"), 0o755))
			usual := p.to.mode("shared")
			p.run("home/inner/f=new", "open/group/f=new", "shadow=new", "shared/f=new")
			for name, want := range map[string]fs.FileMode{
				"home": 0o700, "open/group": 0o750 & usual, "shadow": 0o600, "home/inner": usual, "open": usual, "shared": usual,
			} {
				if got := p.to.mode(name); got != want {
					t.Errorf("%s has the mode %o, want %o", name, got, want)
				}
			}
		})
	}
}

func TestMarkerLeavesTheDestinationPrivate(t *testing.T) {
	for _, ends := range endsWithSFTP {
		p := newPair(t, ends[0], ends[1])
		p.from.put("f", "x")
		p.plan()
		must(t, p.Overlap().CheckApart(t.Context(), nil))
		if got := p.to.mode("."); got != 0o700 {
			t.Errorf("%s to %s: the destination has the mode %o", ends[0], ends[1], got)
		}
	}
}

func TestOnlyPrivateFoldersCostRequests(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.from.put("open/f", "x")
	p.from.chmodAll(map[string]fs.FileMode{".": 0o755, "open": 0o755})
	must(t, os.MkdirAll(filepath.Join(p.to.folder, "open"), 0o755))
	p.to.sftp.Intercept(faulttest.Optional(t, func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "mkdir" {
			t.Errorf("the upload has sent %+v", r)
		}
		serve()
		return sftptest.OK
	}))
	p.run("open/f=new")
}

func TestRefusedModeOfAFolderFailsNoFile(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.from.put("private/f", "x")
	p.to.answerChmod(sftptest.Denied)
	p.run("private/f=new")
}

func TestPermsFailIfAServerIgnoresOrRefusesThem(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.spec.Perms = true
	p.from.put("script", "x")
	p.run("script=new")
	p.from.chmodAll(map[string]fs.FileMode{"script": 0o755})
	for _, status := range []sftptest.Status{sftptest.OK, sftptest.Denied} {
		p.to.answerChmod(status)
		p.run("script=" + string(errcode.Status))
	}
}

// The recipient could collect a file that has failed, and get it again in each run.
func TestFileWhoseModeIsRefusedIsNotPublished(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.spec.Delete = ""
	p.spec.Outbox = true
	p.spec.Perms = true
	p.from.put("script", "x")
	p.from.chmodAll(map[string]fs.FileMode{"script": 0o755})
	p.to.answerChmod(sftptest.Denied)
	p.run("script=" + string(errcode.Status))
	p.to.expect(map[string]string{})
}

func TestRepeatedMoveNeedsTheMode(t *testing.T) {
	for _, status := range []sftptest.Status{sftptest.OK, sftptest.Denied} {
		p := newPair(t, "file", "sftp")
		p.spec.Delete = ""
		p.spec.RemoveSource = true
		p.spec.Perms = true
		p.spec.Template.Outgoing.InPlace = true
		p.from.put("script", "x")
		p.from.chmodAll(map[string]fs.FileMode{"script": 0o750})
		p.to.answerChmod(status)
		p.run("script=" + string(errcode.Status))
		p.run("script=" + string(errcode.Status))

		p.from.chmodAll(map[string]fs.FileMode{"script": 0o700})
		p.to.sftp.Intercept(nil)
		p.run("script=new")
		info, err := os.Stat(filepath.Join(p.to.folder, "script"))
		must(t, err)
		if info.Mode() != 0o700 {
			t.Errorf("the copy has the mode %o, want 700", info.Mode())
		}
	}
}

func TestOutboxReportsARefusedMode(t *testing.T) {
	for _, large := range []bool{false, true} {
		p := newPair(t, "file", "sftp")
		p.spec.Delete = ""
		p.spec.Outbox = true
		p.spec.Perms = true
		p.spec.Template.Outgoing.InPlace = !large
		p.from.put("script", "x")
		p.from.chmodAll(map[string]fs.FileMode{"script": 0o755})
		p.to.answerChmod(sftptest.Denied)
		entries := p.plan()
		if large { // the caller has copied the file
			p.to.put("script", "x")
			must(t, p.Finish(t.Context(), &entries[0], backend.Info{Size: 1}))
		}
		p.finish(entries, syncio.Hooks{}, "script="+string(errcode.Status))
		p.to.expect(map[string]string{"script": "x"})
		p.to.remove("script")
		p.run()
		p.to.expect(map[string]string{})
	}
}

func TestLargeSecretDoesNotInheritAWiderMode(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.spec.Perms = true
	p.from.put("large", "")
	must(t, os.Truncate(filepath.Join(p.from.folder, "large"), plan.LargeFile+1))
	p.from.chmodAll(map[string]fs.FileMode{"large": 0o700})
	p.to.put("large", "old")
	p.to.chmodAll(map[string]fs.FileMode{"large": 0o644})
	p.finish(p.plan(), syncio.Hooks{Large: func(int, plan.Entry) {}}, "large=pending")
	info, err := os.Stat(filepath.Join(p.to.folder, "large"))
	must(t, err)
	if info.Mode() != 0o600 {
		t.Errorf("the transfer replaces a file with the mode %o, want 600", info.Mode())
	}
}

// newPairWithModes is like newPair, but an FTP destination supports permissions.
func newPairWithModes(t *testing.T, source, destination string) *pair {
	p := newPair(t, source, destination)
	if p.to.ftp != nil {
		p.to.ftp.Modes = true
	}
	return p
}

func TestSourceThatBecomesPrivateRevokesAccess(t *testing.T) {
	for name, c := range map[string]struct {
		// sources holds the source's mode in each run. The copy is given the mode copied after the first run.
		sources         []fs.FileMode
		copied, want    fs.FileMode
		edited, noIndex bool
	}{
		"chmod":                      {sources: []fs.FileMode{0o644, 0o600}, copied: 0o644, want: 0o600},
		"chmod and edit":             {sources: []fs.FileMode{0o644, 0o600}, copied: 0o644, edited: true, want: 0o600},
		"left to the group":          {sources: []fs.FileMode{0o644, 0o640}, copied: 0o644, want: 0o640},
		"private again":              {sources: []fs.FileMode{0o600, 0o644, 0o600}, copied: 0o644, want: 0o600},
		"opened on purpose":          {sources: []fs.FileMode{0o600, 0o600}, copied: 0o644, want: 0o644},
		"opened on purpose and edit": {sources: []fs.FileMode{0o600, 0o600}, copied: 0o644, edited: true, want: 0o644},
		"closed on purpose and edit": {sources: []fs.FileMode{0o644, 0o644}, copied: 0o600, edited: true, want: 0o600},
		"made public":                {sources: []fs.FileMode{0o600, 0o644}, copied: 0o600, want: 0o600},
		"page from a temporary file": {sources: []fs.FileMode{0o644, 0o600}, copied: 0o644, edited: true, noIndex: true, want: 0o644},
	} {
		for _, ends := range [][2]string{{"file", "sftp"}, {"sftp", "sftp"}, {"file", "ftp"}, {"sftp", "file"}} {
			if ends[1] == "file" && c.edited { // a download is never more readable than its source
				continue
			}
			t.Run(name+", "+ends[0]+" to "+ends[1], func(t *testing.T) {
				p := newPairWithModes(t, ends[0], ends[1])
				p.from.put("f", "x")
				p.from.chmodAll(map[string]fs.FileMode{"f": c.sources[0]})
				p.run("f=new")
				p.to.chmodAll(map[string]fs.FileMode{"f": c.copied})
				if c.noIndex {
					p.index = nil
				}
				for _, mode := range c.sources[1:] {
					var outcomes []string
					if c.edited {
						p.from.put("f", "edited")
						outcomes = []string{"f=changed"}
					}
					p.from.chmodAll(map[string]fs.FileMode{"f": mode})
					p.run(outcomes...)
				}
				if got := p.to.mode("f"); got != c.want {
					t.Errorf("the copy has the mode %o, want %o", got, c.want)
				}
			})
		}
	}
}

func TestAccessIsRevokedBeforeTheSecretIsSent(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.from.put("f", "x")
	p.from.chmodAll(map[string]fs.FileMode{"f": 0o644})
	p.run("f=new")
	p.from.put("f", "secret")
	p.from.chmodAll(map[string]fs.FileMode{"f": 0o600})
	p.to.sftp.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "write" {
			faulttest.Hit(t)
			if got := p.to.mode("f"); got != 0o600 {
				t.Errorf("the file being replaced has the mode %o, want 600", got)
			}
		}
		serve()
		return sftptest.OK
	})
	p.run("f=changed")
}

func TestChangedModeNeedsNoChmodOnTheServer(t *testing.T) {
	for _, scheme := range []string{"sftp", "ftp"} {
		p := newPair(t, "file", scheme)
		p.from.put("f", "x")
		p.from.chmodAll(map[string]fs.FileMode{"f": 0o644})
		p.run("f=new")
		if scheme == "sftp" {
			p.to.answerChmod(sftptest.Denied)
		}
		p.from.put("f", "edited")
		p.from.chmodAll(map[string]fs.FileMode{"f": 0o640})
		p.run("f=changed")
	}
}

func TestBackupIsAsPrivateAsItsOriginal(t *testing.T) {
	for _, scheme := range []string{"sftp", "ftp"} {
		p := newPairWithModes(t, "file", scheme)
		backup := p.to.beside("backup")
		p.spec.BackupDir = backup.URL()
		p.from.put("f", "x")
		p.run("f=new")
		for i, mode := range []fs.FileMode{0o644, 0o600} { // the second backup replaces the first
			p.to.chmodAll(map[string]fs.FileMode{"f": mode})
			p.from.put("f", strings.Repeat("y", i+2))
			p.run("f=changed")
			if got := backup.mode("f"); got != mode {
				t.Errorf("%s: the backup has the mode %o, want %o", scheme, got, mode)
			}
		}
	}
}
