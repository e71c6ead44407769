package completionactor_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/storagetest"
	"godwit/transfer/completion"
)

// TestCompletionJoinsTogether adds many transfers to a completion group concurrently while writes
// are slow. It then kills the group's node, and kills each next owner while that owner reads the
// members. All accepted members must be recorded, with only a few writes.
func TestCompletionJoinsTogether(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	const members = 2500
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		c.Source = actorstest.NewSource(t, 100)
		r := c.WithReceiver()
		count := c.Hook
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			count(call)
			switch {
			case call.Op == storagetest.OpSwap && strings.HasSuffix(call.Name, "/g/g"):
				return storagetest.Fault{Delay: 100 * time.Millisecond}
			case call.Op == storagetest.OpGet && strings.HasPrefix(call.Name, "members/g/"):
				return storagetest.Fault{Delay: 5 * time.Second}
			}
			return storagetest.Fault{}
		}
		c.Start("n1")
		c.Completion("g")
		var all sync.WaitGroup
		for i := range members {
			all.Go(func() { c.Create(c.Any(0), c.Spec(fmt.Sprintf("t%04d", i), systemtest.InGroup("g")), false) })
		}
		all.Wait()
		if n := r.WritesTo("/g/g"); n > 10 {
			t.Errorf("the group's record was written %d times", n)
		}
		if keys, err := c.Records.List(c.Context(), "members/g/", "", 10); err != nil || len(keys) == 0 {
			t.Errorf("no member is in a page: %v", err)
		}
		for i := range 3 {
			c.Kill(fmt.Sprintf("n%d", i+1), true)
			c.Start(fmt.Sprintf("n%d", i+2))
			c.Enable("g")
		}
		if got := c.WantCompletion("g", completion.PhaseDone); got.Completed != members || got.Total != members {
			t.Errorf("%d of %d completed", got.Completed, got.Total)
		}
	})
}

// older converts the record of a completion group to the format of an older version, with a marker
// for each member.
func older(c *systemtest.Cluster, id string) {
	c.Helper()
	key := record.Address{Kind: record.KindCompletion, ID: id}.Key()
	rec, err := c.Records.Get(c.Context(), key)
	if err != nil {
		c.Fatal(err)
	}
	env, err := record.OpenEnvelope(rec.Body)
	if err != nil {
		c.Fatal(err)
	}
	var g recordpb.CompletionGroup
	if err := proto.Unmarshal(env.Body, &g); err != nil {
		c.Fatal(err)
	}
	for _, member := range g.Members {
		if _, err := c.Records.Create(c.Context(), "members/"+id+"/"+member, []byte(member)); err != nil {
			c.Fatal(err)
		}
	}
	g.Members = nil
	g.SealedMembers = false
	if env.Body, err = proto.Marshal(&g); err != nil {
		c.Fatal(err)
	}
	env.Format = 1
	env.Checksum = xxhash.Sum64(env.Body)
	raw, err := proto.Marshal(env)
	if err == nil {
		_, err = c.Records.CompareAndSwap(c.Context(), key, raw, rec.Version)
	}
	if err != nil {
		c.Fatal(err)
	}
}

// TestCompletionOfAnOlderVersion resumes an open group whose members have markers. The markers are
// read once.
func TestCompletionOfAnOlderVersion(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		c.WithReceiver()
		count := c.Hook
		lists := 0
		var mu sync.Mutex
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			mu.Lock()
			defer mu.Unlock()
			if call.Op == storagetest.OpList && call.Name == "members/g/" {
				faulttest.Hit(t)
				lists++
			}
			return count(call)
		}
		c.Start("n1")
		c.Completion("g")
		for _, id := range []string{"a", "b"} {
			c.Create(c.Any(0), c.Spec(id, systemtest.InGroup("g")), false)
		}
		c.Kill("n1", true)
		older(c, "g")
		mu.Lock()
		lists = 0
		mu.Unlock()
		c.Start("n2")
		c.Create(c.Any(0), c.Spec("c", systemtest.InGroup("g")), false)
		c.Kill("n2", true)
		c.Start("n3")
		c.Enable("g")
		if got := c.WantCompletion("g", completion.PhaseDone); got.Completed != 3 || got.Total != 3 {
			t.Errorf("%d of %d completed", got.Completed, got.Total)
		}
		mu.Lock()
		defer mu.Unlock()
		if lists != 1 {
			t.Errorf("the markers were listed %d times", lists)
		}
	})
}
