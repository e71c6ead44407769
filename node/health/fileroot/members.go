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

// A marker is copied with its folder, so it proves nothing to other nodes. A node that begins to use a folder
// writes a fresh file, and the members that use the root must see it. If none responds, the node works, and asks
// those that were there before it when it meets them.

// prove keeps the marker of the folder in use, or begins to use a folder that has the marker. It then compares
// the folder with those of the members. An error leaves the root as it is, and the next examination reports it.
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
	// The folder is in use before the question, so that of two nodes that start together, one finds the other.
	if denial == nil {
		r.use(s.ID, found)
	}
	// A member that does not use the root would deny any file.
	users, _ := w.askFor(ctx, others, r, s.ID)
	if len(users) > 0 {
		w.showFreshFile(ctx, r, s.ID, found, users, denial)
	}
}

// showFreshFile uses a folder if the members see a new file in it, and stops using it if one does not.
//
// The denial is then kept in the folder. Otherwise the last node of a rolling change of mounts would find nobody
// to object. The file stays too, and is asked for again, because a cache may only have hidden it for a while.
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
	_ = w.inFolder(r, func(f folder) error { // the next round repeats what has failed
		switch {
		case len(denied) > 0 && f.verify(fresh) == nil: // a cleanup may have removed the file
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

// use makes a folder the one in use, unless the root has got another id meanwhile.
func (r *root) use(id string, found *knownFolder) {
	r.update(func(s *state) {
		if s.ID == id {
			s.inUse = found
		}
	})
}

// needsNoProofFor reports whether a member has seen a fresh file in the folder, or has come later and must ask itself.
func (k *knownFolder) needsNoProofFor(m actors.Member) bool {
	started, err := ulid.Parse(m.Incarnation)
	isSame := func(other actors.Member) bool { return other.Incarnation == m.Incarnation }
	return err != nil || started.Timestamp().After(k.since) || slices.ContainsFunc(k.confirmedBy, isSame)
}

// askFor returns the members that find the marker of an id in a root, and those that respond that they do not.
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

// Sees reports whether a root has the marker for which another node asks. The root's own marker counts only if
// this node writes to the folder, because a node with a read-only snapshot must not object to the share.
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

// learnRoots notes the roots that only other members have, as during a rolling restart that adds one. It takes and
// returns the responses of the members by incarnation.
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

// lacks returns why a path that is in no root of this node must wait, or "" if it is in no root of another node either.
func (w *Watcher) lacks(path string) string {
	for _, root := range *w.lacked.Load() {
		if contains(filepath.Clean(root), path) {
			return lackOf(root)
		}
	}
	return ""
}

// Lacking returns an error if other members have a root that this node lacks.
func (w *Watcher) Lacking() error {
	if lacked := *w.lacked.Load(); len(lacked) > 0 {
		return errors.New(lackOf(lacked[0]))
	}
	return nil
}

func lackOf(root string) string {
	return "node is missing file root " + root + ", which another node has: use the same --file-root on all nodes"
}
