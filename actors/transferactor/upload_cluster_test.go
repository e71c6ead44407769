package transferactor_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// inUploadCluster runs a test in a cluster with an upload server and a source of the given number
// of chunks.
func inUploadCluster(t *testing.T, protocol outgoing.Protocol, chunks, nodes int, test func(c *systemtest.Cluster, far *actorstest.UploadServer)) {
	t.Helper()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		far := c.FarSide(protocol, chunks)
		far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Rate: systemtest.Chunk}
		}
		for i := range nodes {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		test(c, far)
	})
}

// putAs gives each upload a URL of its own.
func putAs(id string) func(*request.Spec) {
	return func(s *request.Spec) { s.Destination.Place = place.Of("https://far.example/" + id) }
}

func uploadMany(c *systemtest.Cluster, n int, change ...func(*request.Spec)) []string {
	c.Helper()
	var ids []string
	for i := range n {
		id := fmt.Sprintf("u%03d", i)
		c.Create(c.Any(i), systemtest.UploadSpec(id, append(change, putAs(id))...), true)
		ids = append(ids, id)
	}
	return ids
}

// sentAll waits for all uploads, and checks that each arrived complete and once. It returns the
// number of wasted bytes.
func sentAll(c *systemtest.Cluster, far *actorstest.UploadServer, ids []string) int64 {
	c.Helper()
	want := c.Objects.Result("/sources/a")
	for i, id := range ids {
		view := c.Await(c.Any(i), id)
		if view.State.Phase != transfer.PhaseCompleted {
			c.Fatalf("%s ended %s: %v", id, view.State.Phase, view.State.Err)
		}
		if got := far.Arrived("https://far.example/" + id); len(got) != 1 || !bytes.Equal(got[0], want) {
			c.Errorf("%s arrived %d times, or otherwise", id, len(got))
		}
		answer(c.Bubble, c.Any(i+1), id, 0, "taken")
	}
	return far.Read() - int64(len(ids)*len(want))
}

// TestUploadsOfAKilledNode checks that uploads resume on another node, at the server's offset.
func TestUploadsOfAKilledNode(t *testing.T) {
	t.Parallel()
	inUploadCluster(t, outgoing.ProtocolTus, 8, 3, func(c *systemtest.Cluster, far *actorstest.UploadServer) {
		ids := uploadMany(c, 12)
		systemtest.Settle(4500 * time.Millisecond)
		mine := c.Owners(ids)["n2"]
		c.Kill("n2", true)
		systemtest.Settle(time.Second)
		for i, id := range ids {
			if view := c.Want(c.Any(i), id, transfer.PhaseRunning); view.Node == "n2" || view.State.Done() == 0 {
				c.Errorf("%s is on %s, %d bytes done", id, view.Node, view.State.Done())
			}
		}
		if extra := sentAll(c, far, ids); mine == 0 || extra > int64(mine)*systemtest.Chunk {
			c.Errorf("%d bytes were sent twice for %d uploads of a killed node", extra, mine)
		}
		if len(far.Sessions()) > 0 {
			c.Errorf("left %v", far.Sessions())
		}
	})
}

// TestUploadsOfALostNode checks that a lost node's uploads wait until its lease has expired. They
// must wait even if the store of the source rejects stale owners, because the upload server does
// not reject them.
func TestUploadsOfALostNode(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		c.Objects = actorstest.NewObjects(systemtest.S3Limits())
		far := c.FarSide(outgoing.ProtocolPost, 12)
		far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Rate: systemtest.Chunk}
		}
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		ids := uploadMany(c, 12, posting)
		systemtest.Settle(2500 * time.Millisecond)
		var lost []string
		for i, id := range ids {
			if c.Get(c.Any(i), id).Node == "n3" {
				lost = append(lost, id)
			}
		}
		c.Kill("n3", false)
		systemtest.Settle(4 * time.Second)
		for i, view := range c.GetAll(lost) {
			if view.Node != "n3" || view.State.Phase.Terminal() {
				c.Errorf("%s is on %q after 4 s: %s", lost[i], view.Node, view.State.Phase)
			}
		}
		for i, id := range ids {
			view := c.Await(c.Any(i), id)
			arrived := len(far.Arrived("https://far.example/" + id))
			completed := view.State.Phase == transfer.PhaseCompleted
			if !completed {
				c.Code(view.State.Err, errcode.MaybeDuplicate)
			}
			if arrived > 1 || (completed && arrived != 1) {
				c.Errorf("%s is %s and arrived %d times", id, view.State.Phase, arrived)
			}
		}
		if n := far.Count(actorstest.OpSend); n != 12 || len(lost) == 0 {
			c.Errorf("%d requests were made for 12 uploads, %d of them lost", n, len(lost))
		}
	})
}

// TestUploadsDrain drains a node under load. Running chunks finish, so nothing is sent twice.
func TestUploadsDrain(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, test := range map[string]struct {
		protocol outgoing.Protocol
		change   func(*request.Spec)
	}{"sessions": {outgoing.ProtocolTus, func(*request.Spec) {}}, "parts": {outgoing.ProtocolS3, presigned}} {
		t.Run(name, func(t *testing.T) {
			inUploadCluster(t, test.protocol, 8, 3, func(c *systemtest.Cluster, far *actorstest.UploadServer) {
				ids := uploadMany(c, 12, test.change)
				systemtest.Settle(3500 * time.Millisecond)
				mine := c.Owners(ids)["n1"]
				if _, err := c.Any(1).Drain(c.Context(), "n1"); err != nil {
					c.Fatal(err)
				}
				if owners := c.Owners(ids); owners["n1"] != 0 || mine == 0 {
					c.Errorf("owned by %v after a drain", owners)
				}
				if extra := sentAll(c, far, ids); extra != 0 {
					c.Errorf("%d bytes were sent twice", extra)
				}
			})
		})
	}
}

// TestPostsDrain checks that a drain lets non-repeatable requests finish, however long they take.
func TestPostsDrain(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, chunks := range map[string]int{"short": 4, "long": 20} {
		t.Run(name, func(t *testing.T) {
			inUploadCluster(t, outgoing.ProtocolPost, chunks, 3, func(c *systemtest.Cluster, far *actorstest.UploadServer) {
				ids := uploadMany(c, 12, posting)
				systemtest.Settle(2500 * time.Millisecond)
				mine := c.Owners(ids)["n1"]
				if _, err := c.Any(1).Drain(c.Context(), "n1"); err != nil {
					c.Fatal(err)
				}
				for i, id := range ids {
					if view := c.Await(c.Any(i), id); view.State.Phase != transfer.PhaseCompleted {
						c.Errorf("%s is %s: %v", id, view.State.Phase, view.State.Err)
					}
				}
				if mine == 0 {
					c.Errorf("the drained node had no upload")
				}
				if n := far.Count(actorstest.OpSend); n != 12 {
					c.Errorf("%d requests were made", n)
				}
			})
		})
	}
}

// TestUploadsInAGroup checks that uploads and downloads in a group run one after another, and are
// counted by a completion group.
func TestUploadsInAGroup(t *testing.T) {
	t.Parallel()
	r := &systemtest.Receiver{}
	systemtest.InCluster(t, 3, 0, func(c *systemtest.Cluster) {
		far := c.FarSide(outgoing.ProtocolTus, 3)
		far.Script = func(actorstest.ServerCall) actorstest.ServerFault {
			return actorstest.ServerFault{Rate: systemtest.Chunk}
		}
		config := c.Config
		c.Config = func(cfg *actors.Config) {
			config(cfg)
			cfg.TaskActions = r.Outlets()
		}
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Slow()
		c.Group(group.Spec{Name: "photos", Behavior: group.Serialized})
		c.Completion("all")
		c.Create(c.Any(0), c.Spec("down", systemtest.OfGroup("photos"), systemtest.InGroup("all")), true)
		ids := uploadMany(c, 4, systemtest.OfGroup("photos"), systemtest.InGroup("all"))
		c.Enable("all")
		for range 6 {
			systemtest.Settle(1300 * time.Millisecond)
			if n := len(c.Running(append(ids, "down"))); n != 1 {
				c.Errorf("%d run at a time", n)
			}
		}
		if extra := sentAll(c, far, ids); extra != 0 {
			c.Errorf("%d bytes were sent twice", extra)
		}
		c.Completed(c.Any(0), "down")
		systemtest.Settle(5 * time.Second)
		if told := r.Last(); told.Total != 5 || told.Completed != 5 {
			c.Errorf("told %+v", told)
		}
	})
}
