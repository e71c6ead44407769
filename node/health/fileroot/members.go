package fileroot

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/oklog/ulid/v2"

	"godwit/actors"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Copying a folder also copies its marker file, so the marker does not prove that two nodes share the folder. A node
// that starts using a folder therefore writes a fresh probe file, which the other members using that root must be able
// to see. If no member responds, the node uses the folder anyway and repeats the check once it can reach the members
// that started before it.

// prove verifies that the other members see the same folder at a file root. It first renews the marker file or, if no
// folder is in use yet, adopts the one that has the marker. On error the root is left unchanged, and the next health
// check reports the problem.
func (w *Watcher) prove(ctx context.Context, r *root) {
	s := r.state.Load()
	if !hasMarker(s.ID) {
		return
	}
	found := s.inUse
	others := w.Members()
	var denial []byte
	err := w.inFolder(r, func(f folder) (err error) {
		if found != nil {
			others = slices.DeleteFunc(others, found.needsNoProofFor)
			return f.renewMarker(found, s.ID)
		}
		denial, _ = os.ReadFile(f.marker(s.ID + copySuffix)) // most folders have none
		found, err = f.recognize(s.ID)
		return err
	})
	if err != nil {
		return
	}
	// Start using the folder before querying the others, so that if two nodes start together, at least one sees the
	// other.
	if denial == nil {
		r.use(s.ID, found)
	}
	// Query only members that use the root, because the others would report any file as missing.
	users, _ := w.askFor(ctx, others, r, s.ID)
	if len(users) > 0 {
		w.showFreshFile(ctx, r, s.ID, found, users, denial)
	}
}

// showFreshFile writes a probe file to a folder. It uses the folder if the members see the file, and stops using it if
// any does not.
//
// A mismatch is recorded in the folder. Otherwise the last node in a rolling change of mounts would find no member that
// disagrees. The probe file is also kept and checked again later, because a cache may have hidden it only temporarily.
func (w *Watcher) showFreshFile(ctx context.Context, r *root, id string, found *knownFolder, users []actors.Member, denial []byte) {
	text := denial
	if text == nil {
		text = []byte(rand.Text())
	}
	fresh := fmt.Sprintf("%s-fresh-%.12x", id, text)
	var seen, denied []actors.Member
	if w.inFolder(r, func(f folder) error { return f.write(fresh) }) == nil {
		seen, denied = w.askFor(ctx, users, r, fresh)
	}
	_ = w.inFolder(r, func(f folder) error { // failures are retried in the next round
		switch {
		case len(denied) > 0 && f.verify(fresh) == nil: // a cleanup tool may have removed the file
			w.setFault(r, faultOf(r.path, id, errCopy))
			return os.WriteFile(f.marker(id+copySuffix), text, 0o644)
		case len(denied) == 0 && len(seen) > 0:
			found.confirmedBy = append(found.confirmedBy, seen...)
			r.use(id, found)
			_ = f.remove(id + copySuffix) // most folders have none
		case denial != nil:
			return nil
		}
		return f.remove(fresh)
	})
}

// use sets the folder in use, unless the root's id changed in the meantime.
func (r *root) use(id string, found *knownFolder) {
	r.update(func(s *state) {
		if s.ID == id {
			s.inUse = found
		}
	})
}

// needsNoProofFor reports whether this node can skip checking that member m sees the same folder. It can if m has
// already seen this node's probe file there, or if m started later and therefore runs the check itself.
func (k *knownFolder) needsNoProofFor(m actors.Member) bool {
	started, err := ulid.Parse(m.Incarnation)
	isSame := func(other actors.Member) bool { return other.Incarnation == m.Incarnation }
	return err != nil || started.Timestamp().After(k.since) || slices.ContainsFunc(k.confirmedBy, isSame)
}

// askFor asks the members to look for the marker file with the given ID in their view of root r. It returns the members
// that found the file and those that did not. Members that do not respond are in neither list.
func (w *Watcher) askFor(ctx context.Context, members []actors.Member, r *root, id string) (seen, denied []actors.Member) {
	for i, res := range w.AskEach(ctx, members, &clusterpb.Hello{Roots: []string{r.path}, Marker: MarkerPrefix + id}) {
		if len(res.GetShared()) > 0 {
			seen = append(seen, members[i])
		} else if res != nil {
			denied = append(denied, members[i])
		}
	}
	return seen, denied
}

// Sees reports whether the file root at path contains the given marker file, on behalf of another node. The root's own
// marker is reported only if this node can write to the folder, so that a node with a read-only snapshot does not make the
// real share look like a copy.
func (w *Watcher) Sees(path, marker string) bool {
	r := w.rootOf(path)
	id, isMarker := strings.CutPrefix(marker, MarkerPrefix)
	if r == nil || r.path != path || !isMarker || r.state.Load().condition == frozen {
		return false
	}
	if s := r.state.Load(); id == s.ID && hasMarker(id) {
		return s.inUse != nil && w.examine(path, s, deniesAccess).condition == usable
	}
	f, err := w.folder(path, false)
	return err == nil && f.verify(id) == nil
}

// learnRoots records the file roots that other members have but this node lacks, as happens during a rolling restart
// that adds a root. known caches the members' responses, keyed by incarnation, and the updated cache is returned.
func (w *Watcher) learnRoots(ctx context.Context, known map[string]*clusterpb.HelloResult) map[string]*clusterpb.HelloResult {
	members := w.Members()
	present := map[string]*clusterpb.HelloResult{}
	unknown := slices.DeleteFunc(slices.Clone(members), func(m actors.Member) bool { return known[m.Incarnation] != nil })
	for i, res := range w.AskEach(ctx, unknown, &clusterpb.Hello{}) {
		present[unknown[i].Incarnation] = res
	}
	var lacked []string
	for _, m := range members {
		present[m.Incarnation] = cmp.Or(known[m.Incarnation], present[m.Incarnation])
		lacked = append(lacked, present[m.Incarnation].GetRoots()...)
	}
	lacked = slices.DeleteFunc(lacked, func(path string) bool { return w.rootOf(filepath.Clean(path)) != nil })
	slices.Sort(lacked)
	lacked = slices.Compact(lacked)
	if !slices.Equal(*w.lacked.Swap(&lacked), lacked) {
		w.changed()
	}
	return present
}

// lacks checks whether path is in a file root that is configured on other nodes but not on this one. If so, it returns
// a message that explains why the transfer has to wait. Otherwise it returns "".
func (w *Watcher) lacks(path string) string {
	for _, root := range *w.lacked.Load() {
		if contains(filepath.Clean(root), path) {
			return lackOf(root)
		}
	}
	return ""
}

// Lacking returns an error if other members have a root that this node does not.
func (w *Watcher) Lacking() error {
	if lacked := *w.lacked.Load(); len(lacked) > 0 {
		return errors.New(lackOf(lacked[0]))
	}
	return nil
}

func lackOf(root string) string {
	return "node is missing file root " + root + ", which another node has: use the same --file-root on all nodes"
}
