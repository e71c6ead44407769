package session

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file resolves command arguments to transfer IDs and sync names.

// maxCandidates is the maximum number of candidates listed in the error for an ambiguous argument.
const maxCandidates = 10

// candidate is a transfer or sync that an argument may refer to.
type candidate struct {
	id, status, destination string
	// byName is set if the argument matches the destination's name rather than a prefix of the ID.
	byName bool
}

// ResolveTransfers is like [Session.ResolveTransfersFor], but for commands that do not modify transfers, such as watch.
func (s *Session) ResolveTransfers(ctx context.Context, args []string) error {
	return s.ResolveTransfersFor(ctx, pb.BulkTransfersRequest_ACTION_UNSPECIFIED, args)
}

// ResolveTransfersFor replaces each argument that is a unique ID prefix or destination file name with the transfer's
// ID. Arguments that match nothing are left for the command to report. An ambiguous argument is a usage error.
func (s *Session) ResolveTransfersFor(ctx context.Context, action pb.BulkTransfersRequest_Action, args []string) error {
	return resolve(args, "transfers", func(arg string) ([]candidate, error) { return s.matchTransfers(ctx, action, arg) })
}

// ResolveTransfersToDiscard is like [Session.ResolveTransfersFor], but for cancel and rm. With a service, it asks for
// confirmation before expanding a prefix that could itself be a user-chosen ID.
func (s *Session) ResolveTransfersToDiscard(ctx context.Context, a *cli.App, action pb.BulkTransfersRequest_Action, args []string) error {
	return resolve(args, "transfers", func(arg string) ([]candidate, error) {
		found, err := s.matchTransfers(ctx, action, arg)
		if err != nil || len(found) != 1 {
			return found, err
		}
		if s.Embedded() || found[0].byName || found[0].abbreviates(arg) {
			return found, nil
		}
		question := fmt.Sprintf("No transfer has the ID %q. Use %s (%s, %s)?", arg, cli.ShortID(found[0].id), found[0].status, found[0].destination)
		return found, a.Confirm(ctx, cli.Printable(question), "nothing was changed")
	})
}

// abbreviates reports whether arg is an abbreviation of the candidate's generated ID and is long enough that the match
// is not a coincidence.
func (c candidate) abbreviates(arg string) bool {
	const minPrefix = 6
	short := cli.ShortID(c.id)
	if short == c.id { // a user-chosen ID
		return false
	}
	isFirst := !strings.Contains(short, "-") // a repeated transfer's ID starts with the first transfer's ID
	isPrefix := strings.HasPrefix(c.id, arg) || strings.HasPrefix(short, arg)
	return arg == short || (isFirst && isPrefix && len(arg) >= minPrefix)
}

// matchesPrefix reports whether arg can be an abbreviation of id. When using a service, a prefix of a user-chosen ID
// does not match if it ends at a word boundary, as "export" does in "export-eu" or "job1" in "job10". Such an argument
// is more likely to be the full ID of a deleted transfer.
func (s *Session) matchesPrefix(id, arg string) bool {
	rest, found := strings.CutPrefix(id, arg)
	if short := cli.ShortID(id); short != id { // a generated ID
		return found || strings.HasPrefix(short, arg)
	}
	return found && (s.Embedded() || strings.TrimLeft(rest, "-_.0123456789") == rest)
}

// matchTransfers is like [Session.findTransfers], but does not accept loose matches when a script is using a service.
// The script might pass the ID of a deleted transfer, which could happen to match the file name or ID prefix of someone
// else's transfer.
func (s *Session) matchTransfers(ctx context.Context, action pb.BulkTransfersRequest_Action, arg string) ([]candidate, error) {
	found, err := s.findTransfers(ctx, action, arg)
	if err == nil && len(found) == 0 && strings.HasPrefix(arg, "./") {
		s.notFoundAdvice = fmt.Sprintf("No transfer has the destination %s in the current folder. Pass its full path or its ID.", cli.Printable(arg))
	}
	if err != nil || len(found) == 0 || !s.exactIDs || request.CheckID(arg) != nil {
		return found, err
	}
	if slices.ContainsFunc(found, func(c candidate) bool { return c.abbreviates(arg) }) {
		return found, nil
	}
	s.notFoundAdvice = "Without a terminal, pass the whole ID; see '" + s.CommandLine("transfer", "ls") + "'."
	if found[0].byName {
		s.notFoundAdvice = fmt.Sprintf("Without a terminal, %s is treated as an ID. To name a file, pass %s in its folder, or its full path.", arg, cli.Quote("./"+arg))
	}
	return nil, nil
}

// findTransfers returns the transfers that arg may refer to, or nil if arg is an exact ID.
func (s *Session) findTransfers(ctx context.Context, action pb.BulkTransfersRequest_Action, arg string) ([]candidate, error) {
	if request.CheckID(arg) == nil {
		if request.IsDerivedID(arg) {
			return nil, nil // a full ID
		}
		if _, err := s.Get(ctx, arg); client.CodeOf(err) != string(errcode.NotFound) {
			return nil, nil // the ID exists, or the command will report the same error
		}
	}
	preferred := preferredStatuses(action)
	if preferred != nil {
		found, err := s.transferCandidates(ctx, arg, preferred, true)
		if err != nil || slices.ContainsFunc(found, func(c candidate) bool { return c.byName }) {
			return found, err
		}
	}
	return s.transferCandidates(ctx, arg, nil, preferred != nil)
}

// preferredStatuses returns the statuses to try first when matching by file name. For example, a user who pauses
// big.iso means the running download, not one that finished last week. There is no preference for removal, because the
// user could mean either.
func preferredStatuses(action pb.BulkTransfersRequest_Action) []pb.Transfer_Status {
	switch action {
	case pb.BulkTransfersRequest_DELETE:
		return nil
	case pb.BulkTransfersRequest_RETRY, pb.BulkTransfersRequest_ACKNOWLEDGE:
		return []pb.Transfer_Status{pb.Transfer_FAILED}
	}
	return []pb.Transfer_Status{pb.Transfer_IDLE, pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED}
}

// transferCandidates returns the transfers with the given statuses that match arg, newest first. If latest is set, a
// finished transfer does not match by name if a newer candidate has the same destination.
func (s *Session) transferCandidates(ctx context.Context, arg string, statuses []pb.Transfer_Status, latest bool) (found []candidate, _ error) {
	name := arg
	if strings.HasPrefix(arg, "./") {
		name, _ = filepath.Abs(arg) // on error, name is empty and matches nothing
	}
	search := searchText(arg)
	if head, _, _ := strings.Cut(arg, "-"); len(head) == cli.ShortIDLength {
		search = searchText(head) // a repeated transfer's short ID is not a prefix of its full ID
	}
	var short []candidate
	filter := &pb.ListTransfersRequest{Search: search, Statuses: statuses, NewestFirst: true, PageSize: PageSize}
	for t, err := range s.List(ctx, filter) {
		if err != nil {
			return nil, err
		}
		url := translate.DestinationFile(t)
		c := candidate{id: t.GetId(), status: cli.Lowered(t.GetStatus()), destination: cli.ShownPlace(url)}
		replaced := latest && client.Terminal(t.GetStatus()) &&
			slices.ContainsFunc(found, func(newer candidate) bool { return newer.destination == c.destination })
		c.byName = !replaced && name != "" && strings.HasSuffix("/"+place.Of(url).Path(), "/"+name)
		if cli.ShortID(c.id) == arg {
			short = append(short, c)
		}
		if len(found) <= maxCandidates && (c.byName || s.matchesPrefix(c.id, arg)) {
			found = append(found, c)
		}
		if len(found) > maxCandidates && len(arg) != cli.ShortIDLength { // an exact short ID may be listed after its repeats
			break
		}
	}
	if len(short) > 0 {
		return short, nil
	}
	// Reject a match if the ID differs from the argument only by a trailing number, since a script that removes job1
	// does not mean job10. The same applies to the numeric suffix of a repeated upload.
	if len(found) == 1 && !found[0].byName && strings.Trim(strings.TrimPrefix(found[0].id, arg), "-0123456789") == "" {
		return nil, nil
	}
	return found, nil
}

// searchText returns text with which to search transfer URLs for the file name arg. It is the longest part of arg that
// URL escaping leaves unchanged, or "" if there is none.
func searchText(arg string) string {
	parts := strings.FieldsFunc(arg, func(r rune) bool { return !chars.Only(string(r), "_.-") })
	return slices.MaxFunc(append(parts, ""), func(a, b string) int { return cmp.Compare(len(a), len(b)) })
}

// ResolveSyncs is like [Session.ResolveTransfersFor], but expands prefixes of generated sync names. User-chosen names
// are never matched by prefix, so that removing "photos" twice does not remove "photos-2025". With a server, the names
// are left unchanged.
func (s *Session) ResolveSyncs(ctx context.Context, args []string) error {
	if !s.Embedded() {
		return nil
	}
	return resolve(args, "syncs", func(arg string) (found []candidate, _ error) {
		if _, err := s.Sync(ctx, arg); client.CodeOf(err) != string(errcode.SyncNotFound) {
			return nil, nil // the name exists, or the command will report the same error
		}
		for m, err := range s.Syncs(ctx) {
			if err != nil {
				return nil, err
			}
			if m.GetOneOff() && strings.HasPrefix(m.GetName(), arg) {
				destination := cli.ShownPlace(m.GetTemplate().GetDestination().GetUrl())
				found = append(found, candidate{id: m.GetName(), status: cli.Lowered(m.GetStatus()), destination: destination})
			}
		}
		return found, nil
	})
}

// resolve replaces each argument that has exactly one candidate with that candidate's ID.
func resolve(args []string, plural string, candidates func(arg string) ([]candidate, error)) error {
	for i, arg := range args {
		if arg == "" {
			continue
		}
		switch found, err := candidates(arg); {
		case err != nil:
			return err
		case len(found) > 1:
			return ambiguous(arg, plural, found)
		case len(found) == 1:
			args[i] = found[0].id
		}
	}
	return nil
}

func ambiguous(arg, plural string, found []candidate) error {
	var ids []string // also listed in the message, because JSON errors omit the hint
	lines := []string{"Nothing was changed. Specify one of:"}
	for _, c := range found[:min(len(found), maxCandidates)] {
		ids = append(ids, c.id)
		lines = append(lines, fmt.Sprintf("  %s  %s  %s", c.id, c.status, c.destination))
	}
	if len(found) > maxCandidates {
		ids = append(ids, "and more")
	}
	return &cli.Error{
		Code:    cli.CodeUsage,
		Message: fmt.Sprintf("%q matches multiple %s: %s", arg, plural, strings.Join(ids, ", ")),
		Advice:  strings.Join(lines, "\n  "),
	}
}
