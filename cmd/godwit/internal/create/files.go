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

// operands holds a file's source and destination as given by the user.
type operands struct {
	from, to operand
	// nameInFolder is the file's relative path if the destination is a folder; see targetName.
	nameInFolder string
	// keepsName reports whether the file keeps its source's exact name when copied into a folder.
	keepsName bool
	// entry is the download's entry in the input list. For a URL given on the command line, entry.Line is its position
	// among the arguments.
	entry manifest.Entry
}

// file is a single file to copy. An input list needs one for every line, so rarely used fields are kept in extras to
// save memory.
type file struct {
	// operands is set to nil once the get command has built the file's request.
	*operands
	// request is nil until the file is prepared.
	request *submit.Request
	// extras may be nil; see [file.read] and [file.edit].
	extras *extras

	// line is the list entry's line number. It is set when a download is prepared.
	line int32
	// named is set if the user specified the file name. askedName is set if the name is to be obtained from the server.
	// nameless is set while the server has not yet provided it.
	named, nameless, askedName bool
	// absolute reports whether the destination is unaffected by --directory-prefix.
	absolute bool
}

// extras holds the rarely used fields of a file.
type extras struct {
	// entry is the file's entry in the input list. Its destination may be omitted unless --save-failed is set.
	entry manifest.Entry
	// required holds the checksums given by the user, all of which are verified. listed holds the checksums from input
	// lists and Metalinks, of which only the strongest is verified.
	required, listed []content.Checksum
	// notes is nil for most files.
	notes        *submit.Notes
	fromMetalink bool
}

// read returns a copy of the file's rarely used fields, or their defaults if they have not been allocated. The file's
// request must already be built.
func (f *file) read() extras {
	if f.extras == nil {
		return extras{entry: manifest.Entry{Line: int(f.line), URL: f.request.Source}}
	}
	return *f.extras
}

// edit returns a pointer to the file's rarely used fields, allocating them if necessary. The file's request must
// already be built.
func (f *file) edit() *extras {
	if f.extras == nil {
		f.extras = new(f.read())
	}
	return f.extras
}

// note returns the file's notes, creating them if necessary.
func (f *file) note() *submit.Notes {
	if f.edit().notes == nil {
		f.extras.notes = &submit.Notes{}
	}
	return f.extras.notes
}

// failed reports whether the file's name lookup failed, in which case no transfer is created.
func (f *file) failed() bool { return f.read().notes != nil && f.note().Err != nil }

// targetName returns the relative path at which the file is stored when the destination is a folder.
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

// copy creates and runs the transfers for a set of downloads or uploads.
func (c *fileCopier) copy(ctx context.Context, s *session.Session, r route, all []*file) (err error) {
	if c.sync.GetDryRun() {
		sends := r == downloads && (c.transfer.GetMethod() != "" || c.bodyFile != "")
		readsStream := r == uploads && len(all) > 0 && all[0].from.isStream()
		hasBody := sends || len(c.form) > 0
		if hasBody || readsStream || c.stdout.chosen {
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
		// Streaming allocates a new buffer for every chunk of data, so collect garbage less often. It would otherwise
		// take a quarter of the CPU time.
		setGCPercent(maxGCPercent)
		// Close standard output as soon as the download ends. It may be piped to a streaming upload, which this command
		// waits for before exiting.
		if file, ok := c.App.Stdout.(*os.File); ok {
			defer func() { _ = file.Close() }()
		}
		want := all[0].request.Message()
		want.WindowSize = c.stdout.window(s)
		return c.ToStdout(ctx, s, want)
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

// uses yields the transfers against which the flags are checked, in order to warn about flags that have no effect. It
// skips a file whose settings are the same as those of the previous file.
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
