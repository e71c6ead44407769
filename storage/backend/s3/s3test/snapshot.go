package s3test

import (
	"maps"
	"strings"
)

// Snapshot has the objects below a prefix as they were at one time.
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

// Body returns the content of an object by the rest of its name, or nil. The caller must not change it.
func (s *Snapshot) Body(name string) []byte {
	if o := s.objects[s.prefix+name]; o != nil {
		return o.body
	}
	return nil
}

// Restore undoes all later changes below the prefix at once, as a failover to a replica does.
func (s *Snapshot) Restore() {
	s.fake.mu.Lock()
	defer s.fake.mu.Unlock()
	maps.DeleteFunc(s.fake.objects, func(name string, _ *object) bool { return strings.HasPrefix(name, s.prefix) })
	maps.Copy(s.fake.objects, s.objects)
}
