package groups_test

import (
	"testing"

	"godwit/transfer/errcode"
	"godwit/transfer/group"
)

func TestGroupKeepsItsSettings(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		spec := group.Spec{Name: "q", Behavior: group.Parallel, Limit: 2}
		first, created, err := f.requests.CreateGroup(f.Context(), spec)
		if err != nil || !created {
			f.Fatalf("created %v, %v", created, err)
		}
		if _, created, err := f.requests.CreateGroup(f.Context(), spec); err != nil || created {
			f.Errorf("the same request again: created %v, %v", created, err)
		}
		spec.Limit = 3
		if _, _, err := f.requests.CreateGroup(f.Context(), spec); !errcode.Has(err, errcode.IDConflict) {
			f.Errorf("other settings: %v", err)
		}
		change := group.Change{Limit: &spec.Limit}
		if _, err := f.requests.ChangeGroup(f.Context(), "q", change, first.ETag); err != nil {
			f.Fatal(err)
		}
		if _, err := f.requests.ChangeGroup(f.Context(), "q", change, first.ETag); err == nil {
			f.Error("a change with an old ETag was accepted")
		}
		f.host.Kill()
		f.start()
		all, more, err := f.requests.Groups(f.Context(), "", 10)
		if err != nil || more || len(all) != 1 || all[0].State.Spec.Limit != 3 {
			f.Errorf("after a restart: %+v, %v", all, err)
		}
		if err := f.requests.DeleteGroup(f.Context(), "q"); err != nil {
			f.Fatal(err)
		}
		if _, err := f.requests.Group(f.Context(), "q"); !errcode.Has(err, errcode.GroupNotFound) {
			f.Errorf("after the deletion: %v", err)
		}
	})
}
