package s3test

import (
	"maps"
	"strings"
)

// Snapshot is a point-in-time copy of the objects under a prefix.
type Snapshot struct {
	fake    *Fake
	prefix  string
	objects map[string]*object
}

// Snapshot returns the objects whose "bucket/key" begins with a prefix.
func (f *Fake) Snapshot(prefix string) *Snapshot {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := &Snapshot{fake: f, prefix: prefix, objects: map[string]*object{}}
	for name, o := range f.objects {
		if strings.HasPrefix(name, prefix) {
			s.objects[name] = o
		}
	}
	return s
}

// Body returns the content of the named object, or nil if there is none. The name is relative to the snapshot's prefix.
// The caller must not modify the result.
func (s *Snapshot) Body(name string) []byte {
	if o := s.objects[s.prefix+name]; o != nil {
		return o.body
	}
	return nil
}

// Restore atomically rolls the objects under the prefix back to the snapshot, simulating a failover to a stale replica.
func (s *Snapshot) Restore() {
	s.fake.mu.Lock()
	defer s.fake.mu.Unlock()
	maps.DeleteFunc(s.fake.objects, func(name string, _ *object) bool { return strings.HasPrefix(name, s.prefix) })
	maps.Copy(s.fake.objects, s.objects)
}
