//go:build integration || race

package systemtest

import (
	"errors"
	"os"
	"strings"
	"testing"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// rerun runs a sync again, and returns it when that run has ended.
func (p *parity) rerun(name string) (last *pb.Sync) {
	p.Helper()
	started := nodetest.Must(p.c.RunSync(p.ctx, name, false))(p)
	for s, err := range p.c.WatchSync(p.ctx, name, started.GetRun()) {
		last = nodetest.Must(s, err)(p)
	}
	return last
}

func TestRemoteOfASyncOrAWarmSetIsNotRemoved(t *testing.T) {
	p := newParity(t)
	p.remote(s3Remote("lake", nodetest.NewKeyedStore(t, nil)))
	nightly := &pb.Sync{Name: "nightly", Template: nodetest.Between("", "lake:in", "file://"+p.file("in"))}
	nodetest.Must(p.c.CreateSync(p.ctx, &pb.CreateSyncRequest{Sync: nightly}))(p)
	list := newShelf(t, nil).URL + "/list"
	nodetest.Must(p.c.CreateWarmSet(p.ctx, &pb.WarmSet{Name: "models", Download: nodetest.Between("", list, "lake:warm/")}))(p)
	err := p.c.DeleteRemote(p.ctx, "lake", false)
	p.refused(err, "remote.in_use")
	if !strings.Contains(err.Error(), "sync nightly, warm set models") {
		t.Errorf("the refusal is %v", err)
	}
	if err := errors.Join(p.c.DeleteSync(p.ctx, "nightly"), p.c.DeleteWarmSet(p.ctx, "models"), p.c.DeleteRemote(p.ctx, "lake", false)); err != nil {
		t.Error(err)
	}
}

func TestSyncKeepsItsIndexAtAnotherEndpoint(t *testing.T) {
	p := newParity(t)
	next := nodetest.NewKeyedStore(t, nil)
	p.remote(s3Remote("lake", nodetest.NewKeyedStore(t, nil)))
	p.remote(s3Remote("next", next))
	if err := os.Mkdir(p.file("from"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"same", "other", "missing", "removed"} {
		p.local("from/"+name, "content")
	}
	p.synced(&pb.Sync{Name: "s", Template: nodetest.Between("", "file://"+p.file("from"), "lake:to"), Delete: pb.Sync_OWN})
	for name, content := range map[string]string{"same": "content", "other": "CONTENT", "removed": "content", "foreign": "content"} {
		p.copies(nodetest.Between(name, p.local(name, content), "next:to/"+name))
	}
	if err := os.Remove(p.file("from/removed")); err != nil {
		t.Fatal(err)
	}
	nodetest.Must(p.c.UpdateRemote(p.ctx, s3Remote("lake", next), "s3.endpoint", "secret"))(p)
	run := p.rerun("s")
	if run.GetStatus() != pb.Sync_NEEDS_APPROVAL || run.GetPendingDeletions() != 2 || run.GetCounts().GetUnchanged() != 1 {
		t.Errorf("the run has ended as %v", run)
	}
	nodetest.Must(p.c.AcknowledgeSync(p.ctx, "s", 0))(p)
	if run = p.rerun("s"); run.GetStatus() != pb.Sync_COMPLETED || run.GetCounts().GetDeleted() != 1 {
		t.Errorf("the run after the acknowledgment ended as %v", run)
	}
	for name, want := range map[string]string{"same": "content", "other": "content", "missing": "content", "removed": "", "foreign": "content"} {
		if got := string(next.Objects()["data/ml/to/"+name]); got != want {
			t.Errorf("the new server has %q in %s", got, name)
		}
	}
}

func TestSyncFollowsItsSourceToAnotherEndpoint(t *testing.T) {
	p := newParity(t)
	next := nodetest.NewKeyedStore(t, nil)
	p.remote(s3Remote("lake", nodetest.NewKeyedStore(t, nil)))
	p.remote(s3Remote("next", next))
	for _, name := range []string{"same", "other", "removed"} {
		p.copies(nodetest.Between(name, p.local(name, "content"), "lake:from/"+name))
	}
	for name, content := range map[string]string{"same": "content", "other": "CONTENT"} {
		p.copies(nodetest.Between("next-"+name, p.local(name, content), "next:from/"+name))
	}
	p.synced(&pb.Sync{Name: "s", Template: nodetest.Between("", "lake:from", "file://"+p.file("to")), Delete: pb.Sync_OWN})
	nodetest.Must(p.c.UpdateRemote(p.ctx, s3Remote("lake", next), "s3.endpoint", "secret"))(p)
	run := p.rerun("s")
	if run.GetStatus() != pb.Sync_COMPLETED || run.GetCounts().GetDeleted() != 1 || run.GetCounts().GetUnchanged() != 1 {
		t.Errorf("the run has ended as %v", run)
	}
	if got, err := os.ReadFile(p.file("to/other")); string(got) != "CONTENT" {
		t.Errorf("the copy has %q: %v", got, err)
	}
}

func TestOnlyOneNamespaceDeletesAtADestination(t *testing.T) {
	p := newParity(t)
	lake := nodetest.NewKeyedStore(t, nil)
	ml := p.team("ml", "127.0.0.1/32")
	web := p.team("web", "127.0.0.1/32")
	ml.remote(s3Remote("of-ml", lake))
	web.remote(s3Remote("lake", lake))
	web.remote(s3Remote("of-ml", nodetest.NewKeyedStore(t, nil)))
	web.remote(s3Remote("third", nodetest.NewKeyedStore(t, nil)))
	create := func(m team, name, destination string, mode pb.Sync_Delete) error {
		s := &pb.Sync{Name: name, Template: nodetest.Between("", "file://"+m.root, destination), Delete: mode}
		_, err := m.c.CreateSync(p.ctx, &pb.CreateSyncRequest{Sync: s})
		return err
	}
	if err := create(ml, "of-ml", "of-ml:shared/a", pb.Sync_ALL); err != nil {
		t.Fatal(err)
	}
	err := create(web, "above", "lake:shared", pb.Sync_ALL)
	if err == nil || !strings.Contains(err.Error(), "another namespace") || strings.Contains(err.Error(), "ml") {
		t.Errorf("the second sync gets %v", err)
	}
	if err := errors.Join(
		create(web, "copies", "lake:shared", 0),
		create(web, "beside", "lake:shared/b", pb.Sync_ALL),
		create(web, "elsewhere", "of-ml:shared/a", pb.Sync_ALL),
		create(web, "twin", "third:shared/b", pb.Sync_OWN),
	); err != nil {
		t.Error(err)
	}
	for name, want := range map[string]string{"of-ml": "another namespace", "third": "twin and beside"} {
		_, err := web.c.UpdateRemote(p.ctx, s3Remote(name, lake), "s3.endpoint", "secret")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the move of %s gets %v", name, err)
		}
		if err := web.c.DeleteRemote(p.ctx, name, true); err != nil {
			t.Fatal(err)
		}
		if _, err = web.c.CreateRemote(p.ctx, s3Remote(name, lake)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the new remote %s gets %v", name, err)
		}
	}
}
