package completionactor_test

import (
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

func allSucceeded(s *completion.Spec) { s.Policy = completion.AllSucceeded }

func shortRetention(cfg *actors.Config) { cfg.Retention = time.Minute }

// breakSources makes the downloads whose ids contain text fail until repair is called.
func breakSources(c *systemtest.Cluster, text string) (repair func()) {
	var repaired atomic.Bool
	c.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
		if !repaired.Load() && strings.Contains(req.URL, text) {
			return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404}}
		}
		return actorstest.Answer{}
	}
	return func() { repaired.Store(true) }
}

func retry(c *systemtest.Cluster, id string) actors.Completion {
	c.Helper()
	got, err := c.Any(0).RetryCompletion(c.Context(), id)
	if err != nil {
		c.Fatal(err)
	}
	return got
}

func TestMembersExpireAfterTheirGroup(t *testing.T) {
	t.Parallel()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		ids := []string{"done", "removed"}
		for _, id := range ids {
			c.Completion(id)
			c.Create(c.Any(0), c.Spec(id, systemtest.InGroup(id)), true)
		}
		systemtest.Settle(5 * time.Minute)
		c.GetAll(ids)
		c.Enable("done")
		if err := c.Any(0).DeleteCompletion(c.Context(), "removed", true); err != nil {
			t.Fatal(err)
		}
		systemtest.Settle(2 * time.Minute)
		for _, id := range ids {
			_, err := c.Any(0).Get(c.Context(), id)
			c.Code(err, errcode.NotFound)
		}
	}, shortRetention)
}

func TestEventHasTheOutcomesOfRemovedMembers(t *testing.T) {
	t.Parallel()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		breakSources(c, "bad")
		want := map[string]string{"good": "COMPLETED", "bad": "FAILED", "unwanted": "CANCELED"}
		c.Completion("g")
		for id := range want {
			c.Create(c.Any(0), c.Spec(id, systemtest.InGroup("g")), false)
		}
		c.Command(c.Any(0), "unwanted", transfer.Cancel{})
		c.Enable("g")
		c.WantCompletion("g", completion.PhaseDone)
		for id := range want {
			c.Command(c.Any(0), id, transfer.Purge{})
		}
		c.Kill("n1", true)
		c.Start("n1")
		if _, err := c.Any(0).RedeliverTask(c.Context(), c.TaskOf("g")); err != nil {
			t.Fatal(err)
		}
		systemtest.Settle(time.Second)
		if got := r.Last().Members; len(r.IDs()) != 2 || !maps.Equal(got, want) {
			t.Errorf("delivery %d has %v, want a second one with %v", len(r.IDs()), got, want)
		}
	})
}

func TestSubmitTaskNeedsTheRecordsOfCompletedMembers(t *testing.T) {
	t.Parallel()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		repair := breakSources(c, "g-001")
		template := c.Spec("template", func(s *request.Spec) { s.Destination.Place = place.Of("file:///copies/{name}") })
		c.Fired("g", 2, allSucceeded, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Submit, Template: &template} })
		c.WantCompletion("g", completion.PhaseFailed)
		_, err := c.Any(0).Command(c.Context(), "g-000", transfer.Purge{Named: true}, "")
		c.Code(err, errcode.State)

		// An earlier version may have deleted the record.
		c.Kill("n1", true)
		if err := record.Discard(c.Context(), c.Records, record.TransferKey("g-000")); err != nil {
			t.Fatal(err)
		}
		c.Start("n1")
		repair()
		retry(c, "g")
		if got := c.WantCompletion("g-r1", completion.PhaseFailed); !strings.Contains(got.State.Err.Message, "member g-000: transfer record not found") {
			t.Errorf("the retry failed with %v", got.State.Err)
		}
	})
}

func TestRetryDoesNotWaitForCompletedMembers(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	const members = 400
	var slow atomic.Bool
	faults := storagetest.NewFaults(t, func(call storagetest.Call) storagetest.Fault {
		if slow.Load() && strings.Contains(call.Name, "/t/") && !strings.Contains(call.Name, "g-3") {
			return storagetest.Fault{Delay: time.Second}
		}
		return storagetest.Fault{}
	})
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		repair := breakSources(c, "g-3") // the last hundred
		c.Fired("g", members, allSucceeded)
		c.WantCompletion("g", completion.PhaseFailed)
		repair()
		slow.Store(true)
		if got := retry(c, "g"); got.State.Phase != completion.PhaseOpen {
			t.Errorf("the call waited until the retry was %s", got.State.Phase)
		}
		c.Want(c.Any(0), "g-399", transfer.PhaseCompleted)
		c.Kill("n1", true)
		c.Start("n1")
		c.WantCompletion("g-r1", completion.PhaseDone)
		if len(r.IDs()) != 1 || r.Last().Completed != members {
			t.Errorf("got %d events, the last with %d completed members", len(r.IDs()), r.Last().Completed)
		}
	}, func(cfg *actors.Config) { cfg.Records = faults.Records(cfg.Records) })
}
