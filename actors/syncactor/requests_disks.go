package syncactor

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// checkSourceDisk rejects a new sync whose source is on a disk that an earlier sync recorded and that is not mounted.
// A backup into a dated folder is a new sync every day, and would otherwise copy the empty mount point. An existing
// sync checks its own record; see [syncio.Mounts.Check]. A sync that does not run yet is accepted, and the disk is
// recorded in spec.
func (s *Requests) checkSourceDisk(ctx context.Context, spec *plan.Spec, runs bool) error {
	source := localSource(spec)
	if source == "" {
		return nil
	}
	if own, err := s.getOrRead(ctx, spec.Name, false); err == nil && own.Last() != nil {
		return nil
	}
	all, err := s.all(ctx)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(other *syncs.State) bool { return other.Last() == nil })
	slices.SortFunc(all, func(a, b *syncs.State) int { return b.Last().Started.Compare(a.Last().Started) })
	for _, other := range all {
		point := missingMount(other.Last().Mounts, source)
		sameFolder := localSource(&other.Spec) == source
		if sameFolder && runs {
			if err := s.checkInnerDisks(ctx, spec, source, other); err != nil {
				return err
			}
		}
		switch {
		case point == "" && sameFolder && other.Last().Status == syncs.StatusSucceeded:
			return nil // the older syncs are out of date
		case point == "":
		case sameFolder && !syncio.AreMissing(source, sampleIndex(ctx, s.pagesOf(other), other.Index, "")):
			return nil // the files were moved off the disk
		case !sameFolder && !isEmptyFolder(source):
		case !runs:
			spec.Template.SourceMount = point
			return nil
		default:
			return errcode.Errorf(errcode.SourceUnmounted, "disk at %s is not mounted; mount it or, if it is permanently gone, "+
				"remove the sync that used it: godwit sync rm %s", point, namespace.Plain(other.Spec.Name))
		}
	}
	return nil
}

// checkInnerDisks returns an error if an earlier sync of source copied files from a disk inside it that is not mounted.
func (s *Requests) checkInnerDisks(ctx context.Context, spec *plan.Spec, source string, earlier *syncs.State) error {
	selection := spec.Selection()
	for _, point := range earlier.Last().Mounts {
		folder, inside := strings.CutPrefix(point+"/", source+"/")
		isInner := inside && folder != ""
		if !isInner || selection.SkipsFolder(folder) || !syncio.IsUnmounted(point) {
			continue
		}
		sample := sampleIndex(ctx, s.pagesOf(earlier), earlier.Index, folder)
		if _, err := os.Stat(point); err == nil && len(sample) > 0 && syncio.AreMissing(source, sample) {
			return errcode.Errorf(errcode.SourceUnmounted, "disk at %s is not mounted; "+
				"mount it, or remove or exclude that folder if the disk is permanently gone", point)
		}
	}
	return nil
}

// localSource returns the real path of a sync's source, or "" if it is not an existing local folder.
func localSource(spec *plan.Spec) string {
	if !spec.Template.Source.Scheme().IsLocal() {
		return ""
	}
	path, _ := filepath.EvalSymlinks(spec.Template.Source.Path())
	return path
}

// missingMount returns one of the mount points that contains folder and has no disk mounted, or "".
func missingMount(points []string, folder string) string {
	for _, point := range points {
		if strings.HasPrefix(folder+"/", point+"/") && syncio.IsUnmounted(point) {
			return point
		}
	}
	return ""
}

func isEmptyFolder(path string) bool {
	entries, err := os.ReadDir(path)
	return err == nil && len(entries) == 0
}
