package syncs

import (
	"fmt"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// Findings counts what a plan has noticed besides the outcomes of its entries. Except for Excluded,
// it covers selected paths only.
type Findings struct {
	// Indexed counts the files that were in sync before the run.
	Indexed int64 `record:"indexed_files"`
	// Extra counts the files that only the destination has, and that the run keeps.
	Extra int64 `record:"extra_files"`
	// ForeignDeletions counts the planned deletions of files that the sync has not written, or that have changed since.
	ForeignDeletions int64 `record:"foreign_deletions"`
	// TakenAway counts the copies that were removed while the sync waited, and that it does not make again.
	TakenAway int64 `record:"taken_away"`
	// UnusedChecksums counts the declared checksums whose file the source lacks, and FirstUnused is
	// the path of the first.
	UnusedChecksums int64  `record:"unused_checksums"`
	FirstUnused     string `record:"first_unused_checksum"`
	// DroppedFolders counts the empty folders that a move into a bucket has removed from its source.
	DroppedFolders int64 `record:"dropped_folders"`
	// SourceMayHide means that the server of the source does not list dot files, which the filter may select.
	SourceMayHide bool `record:"source_may_hide"`
	// UnreadFolders counts the folders of the destination that cannot be listed and hold no file of the
	// sync, and FirstUnread is the path of the first.
	UnreadFolders int64  `record:"unread_folders"`
	FirstUnread   string `record:"first_unread_folder"`
	// Excluded counts the named paths of a partial run that are not selected, and FirstExcluded is the first.
	Excluded      int64  `record:"excluded_files"`
	FirstExcluded string `record:"first_excluded_file"`
	// OtherModes counts the copies that newly lack the permissions of their sources, and FirstOtherMode is the first.
	OtherModes     int64  `record:"other_modes"`
	FirstOtherMode string `record:"first_other_mode"`
	// LeftProbe is the location of a file that has tested the folders and could not be removed, or "".
	LeftProbe string `record:"left_probe"`
}

// HiddenDotFiles is the warning about a server that omits files from its listings.
const HiddenDotFiles = "the server does not list names that begin with a dot, so any such files are left out; " +
	"name each by its URL, or exclude '.*'"

// Warnings returns a sentence for each thing that an ended run has left undone or found suspicious,
// although it is not a failure.
func Warnings(spec *Spec, run *Run) (texts []string) {
	for _, w := range warningsOf(spec, run) {
		texts = append(texts, w.text)
	}
	return texts
}

// warning is a sentence of [Warnings].
type warning struct {
	// doubt is the code with which the warning needs attention, or informative.
	doubt errcode.Code
	text  string
}

// informative marks a warning that is no reason to doubt the result.
const informative errcode.Code = ""

func warningsOf(spec *Spec, run *Run) (warnings []warning) {
	if !run.Status.Ended() || !run.Planned {
		return nil
	}
	add := func(doubt errcode.Code, format string, args ...any) {
		warnings = append(warnings, warning{doubt, fmt.Sprintf(format, args...)})
	}
	found := run.Cursor.Findings
	listed := run.Cursor.Listed
	if run.IndexLost {
		add(informative, "a part of the index was missing or damaged, so those files were compared as in a first run")
	}
	switch {
	case spec.Delete != DeleteOwn || run.Partial || found.Extra == 0:
	case run.DestinationMoved:
		add(errcode.ExtraKept, "--delete keeps %s that only the destination has, because the index was made with another server, user or disk; "+
			"use a remote for each server, or --delete=all", files(found.Extra))
	case found.Indexed == 0 || run.IndexLost:
		add(errcode.ExtraKept, "--delete keeps %s that only the destination has, because no index shows what this sync has written; "+
			"keep the data folder between runs, or use --delete=all", files(found.Extra))
	}
	if found.TakenAway > 0 {
		add(errcode.DestChanged, "somebody has removed %s from the destination while the sync waited; to copy such files again, repeat the command",
			files(found.TakenAway))
	}
	if run.Counts.SkippedDeletions > 0 {
		add(errcode.NotDeleted, "--delete keeps %s that somebody has changed at the destination, or whose folder is a symbolic link in the source; "+
			"see 'godwit sync report %s --only skipped'", files(run.Counts.SkippedDeletions), namespace.Plain(spec.Name))
	}
	if found.Indexed > 0 && run.FolderErrorCount == 0 && !spec.DeliversOnce() && !run.Partial {
		deletes := run.Counts.Deletable.Files+run.Counts.Done[Deleted].Files > 0
		switch {
		case listed.Source == 0 && !deletes:
			add(errcode.SourceEmptied, "the source has no selected files, but earlier runs have copied %s; %s", files(found.Indexed), adviceIfEmpty(spec.Template.Source.Scheme()))
		case listed.Destination == 0 && listed.Source > 0 && run.Counts.Done[Unchanged].Files+found.TakenAway == 0:
			add(errcode.DestEmptied, "the destination was empty, but earlier runs have left %s there; %s", files(found.Indexed), adviceIfEmpty(spec.Template.Destination.Scheme()))
		}
	}
	if run.Counts.Unpaired > 0 {
		add(informative, "--done-file leaves %s for a later run: a file needs its marker %s, written after it, and a marker needs a file; "+
			"'godwit check SRC DST --one-way' lists what has not arrived", files(run.Counts.Unpaired), parseDonePattern(spec.DoneFile).withExample())
	}
	if run.Counts.Stripped > 0 {
		add(errcode.AttributesLost, "the move has left behind attributes of %s, such as tags, metadata, the storage class or the encryption key, "+
			"because the destination cannot have them or the credentials may not read them", files(run.Counts.Stripped))
	}
	if found.DroppedFolders > 0 {
		add(informative, "the destination lacks %d of the source's folders, which were empty, because a bucket has no folders", found.DroppedFolders)
	}
	if found.SourceMayHide {
		add(errcode.HiddenFiles, "%s", HiddenDotFiles)
	}
	if found.Excluded > 0 {
		add(errcode.ListedExcluded, "the filter of the sync excludes %d of the listed files, such as %.200q", found.Excluded, found.FirstExcluded)
	}
	if found.OtherModes > 0 {
		add(errcode.ModesDiffer, "the permissions of %s differ from those at the source, such as %.200q; pass --perms to copy them",
			files(found.OtherModes), found.FirstOtherMode)
	}
	if run.Counts.Narrowed > 0 && spec.Rules(run.Number, run.Started).watchesModes() {
		add(errcode.ModesDiffer, "the destination has given %s fewer permissions to read or execute than the source has; pass --perms to copy them",
			files(run.Counts.Narrowed))
	}
	if found.LeftProbe != "" {
		add(informative, "%s; it can be deleted", errcode.LeftProbe(found.LeftProbe))
	}
	if found.UnreadFolders > 0 {
		add(informative, "%d of the folders that only the destination has could not be listed, such as %.200q; "+
			"exclude such folders to silence this warning", found.UnreadFolders, found.FirstUnread)
	}
	if found.UnusedChecksums > 0 && (!spec.DeliversOnce() || run.Number == 1) {
		add(errcode.ChecksumUnused, "the source lacks %s that the checksum file lists, such as %.200q", files(found.UnusedChecksums), found.FirstUnused)
	}
	return append(warnings, renameWarnings(spec, run)...)
}

// adviceIfEmpty says what to check if a folder has lost all its files.
func adviceIfEmpty(scheme place.Scheme) string {
	switch {
	case scheme.IsLocal():
		return "check that the right disk is mounted"
	case scheme.HasBuckets():
		return "check the endpoint, and whether a lifecycle rule or another program removes the objects"
	}
	return "check the login, and whether another program removes the files"
}

// files returns a number of files in words.
func files(n int64) string {
	if n == 1 {
		return "1 file"
	}
	return fmt.Sprintf("%d files", n)
}
