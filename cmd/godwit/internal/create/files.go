package create

import (
	"context"
	"iter"
	"os"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/manifest"
	"godwit/transfer/content"
)

// operands are the ends of a file as the user has given them.
type operands struct {
	from, to operand
	// nameInFolder is the path that the file gets if the destination is a folder; see targetName.
	nameInFolder string
	// keepsName reports that in a folder the file has the exact name of its source.
	keepsName bool
	// entry has what a list says about a download. On the command line, its Line is the position among
	// the URLs.
	entry manifest.Entry
}

// file is one copy that a command asks for. A list has one for each line, so what most lines lack is in extras.
type file struct {
	// operands is nil once get has prepared the file.
	*operands
	// request is nil until the file is prepared.
	request *submit.Request
	// extras may be nil; see [file.read] and [file.edit].
	extras *extras

	// line is the Line of the entry of a prepared download.
	line int32
	// named reports that the destination has an explicit name. nameless reports that the server has
	// yet to supply the name. askedName reports that the name is left to the server, and stays set
	// after the server has supplied it.
	named, nameless, askedName bool
	// absolute reports that the destination does not depend on --directory-prefix.
	absolute bool
}

// extras has what only some prepared files need.
type extras struct {
	// entry may lack its destination, unless the command has --save-failed.
	entry manifest.Entry
	// required are the checksums that the user has given, all of which are checked. listed are the
	// checksums from lists and documents, of which the strongest is checked.
	required, listed []content.Checksum
	// notes is nil for most files.
	notes        *submit.Notes
	fromMetalink bool
}

// read returns a copy of the extras of a prepared file.
func (f *file) read() extras {
	if f.extras == nil {
		return extras{entry: manifest.Entry{Line: int(f.line), URL: f.request.Source}}
	}
	return *f.extras
}

// edit returns the extras of a prepared file, which it creates if necessary.
func (f *file) edit() *extras {
	if f.extras == nil {
		f.extras = new(f.read())
	}
	return f.extras
}

// note returns the notes of the file, which it creates if necessary.
func (f *file) note() *submit.Notes {
	if f.edit().notes == nil {
		f.extras.notes = &submit.Notes{}
	}
	return f.extras.notes
}

// failed reports whether the file gets no transfer, because its name is unknown.
func (f *file) failed() bool { return f.read().notes != nil && f.note().Err != nil }

// targetName returns the path that the file gets in a destination folder.
func (f *file) targetName() (string, error) {
	if f.nameInFolder != "" {
		return f.nameInFolder, nil
	}
	return f.from.fileName()
}

// fileCopier runs the downloads or the uploads of a command.
type fileCopier struct {
	*invocation
	stdout     *stdoutTarget
	downloader *downloader
	uploader   *uploader
}

// copy creates the transfers of downloads or uploads, and works on them.
func (c *fileCopier) copy(ctx context.Context, s *session.Session, r route, all []*file) (err error) {
	if c.sync.GetDryRun() {
		sends := r == downloads && (c.transfer.GetMethod() != "" || c.bodyFile != "")
		if sends || c.stdout.chosen || len(c.form) > 0 || (r == uploads && len(all) > 0 && all[0].from.isStream()) {
			return cli.Usagef("--dry-run only lists files; do not use it with forms, request bodies, or standard input or output")
		}
	}
	if r == downloads {
		if all, err = c.downloader.inspectSources(ctx, s, all); err != nil {
			return err
		}
		if err := c.downloader.continueFrom(all); err != nil {
			return err
		}
		c.Hint = nameHint(all)
	}
	if err := c.checkEffects(c.uses(all)); err != nil {
		return err
	}

	isList := len(all) != 1
	requests := requestsOf
	if r == downloads && c.input != "" {
		isList = true
		requests = c.downloader.lineRequests
	}
	switch {
	case c.webhook != "" && c.stdout.chosen:
		return cli.Usagef("--webhook cannot be used when writing to standard output")
	case c.webhook != "" && c.webhookSecret == "" && isList:
		return cli.Usagef("--webhook with multiple files requires --webhook-secret-file; " +
			"use --completion-group to get one event instead of one per file")
	case c.sync.GetDryRun():
		return c.Preview(ctx, requests(all))
	case c.stdout.chosen:
		// Each byte passes through a new buffer, and frequent collections would cost a quarter of the CPU time.
		setGCPercent(maxGCPercent)
		// The reader may be a streamed upload, for whose end this command waits before it exits.
		if file, ok := c.App.Stdout.(*os.File); ok {
			defer func() { _ = file.Close() }()
		}
		return c.ToStdout(ctx, s, all[0].request.Message())
	case isList:
		if err := c.newSpellingCheck(s).addFiles(ctx, c.checks.sharing(all, (*file).spelling)); err != nil {
			return err
		}
		return c.RunAll(ctx, s, requests(all))
	}
	t := all[0].request.Message()
	if r == downloads {
		if err := c.RunOne(ctx, s, t); err != nil {
			return adviseOfFolder(ctx, s, t, err)
		}
		return nil
	}
	if all[0].from.isStream() {
		c.FromStdin = true
		return c.uploader.putInput(ctx, s, t)
	}
	return c.uploader.adviseLocalFile(all[0].from, c.RunOne(ctx, s, t))
}

// uses yields the uses of files, but only one of a series that no condition can tell apart.
func (c *fileCopier) uses(all []*file) iter.Seq[use] {
	return func(yield func(use) bool) {
		for i, f := range all {
			if i > 0 && f.request.SharesDetails(all[i-1].request) && f.absolute == all[i-1].absolute && f.named == all[i-1].named {
				continue
			}
			if !yield(use{Transfer: f.request.Message(), stdout: c.stdout.chosen, absolute: f.absolute, named: f.named}) {
				return
			}
		}
	}
}

func requestsOf(all []*file) []*submit.Request {
	requests := make([]*submit.Request, len(all))
	for i, f := range all {
		requests[i] = f.request
		requests[i].Notes = f.read().notes
	}
	return requests
}
