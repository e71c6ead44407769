package systemtest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// TestKeptRecordsOutlastTheRetention comes back after a month, with the node of a service and with that of a command.
func TestKeptRecordsOutlastTheRetention(t *testing.T) {
	t.Parallel()
	for _, brief := range []bool{false, true} {
		t.Run(fmt.Sprint("brief ", brief), func(t *testing.T) {
			InBubble(t, 1, func(b *Bubble) {
				b.Config = func(c *actors.Config) {
					RareRenewals(c)
					c.Brief = brief
					c.OnDemand = brief
				}
				b.Source.Script = func(int, backend.Request) actorstest.Answer {
					return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404}}
				}
				stop := func(sys *actors.System) {
					synctest.Wait()
					if err := sys.Stop(b.Context()); err != nil {
						b.Fatal(err)
					}
				}
				visit := func(after time.Duration, want map[string]bool) {
					Settle(after)
					stop(b.Node())
					sys := b.Node()
					Settle(record.OverdueGrace + time.Hour)
					for id, kept := range want {
						_, err := sys.Get(b.Context(), id)
						if id == "group" {
							_, err = sys.Completion(b.Context(), id)
						}
						if (err == nil) != kept {
							b.Errorf("after %v, %s is there: %v (%v)", after, id, !kept, err)
						}
					}
					stop(sys)
				}
				labels := map[string]string{request.KeepLabel: "true"}
				keep := func(s *request.Spec) { s.Labels = labels }
				sys := b.Node()
				if _, _, err := sys.CreateCompletion(b.Context(), completion.Spec{ID: "group", Policy: completion.AllFinished, Labels: labels}); err != nil {
					b.Fatal(err)
				}
				b.Create(sys, b.Spec("plain"), true)
				b.Create(sys, b.Spec("seen", keep), true)
				b.Create(sys, b.Spec("unseen", keep, InGroup("group")), true)
				if _, err := sys.EnableCompletion(b.Context(), "group"); err != nil {
					b.Fatal(err)
				}
				Settle(time.Minute)
				stop(sys)
				visit(30*24*time.Hour, map[string]bool{"plain": false, "seen": true, "unseen": true, "group": true})
				sys = b.Node()
				b.Command(sys, "seen", transfer.Acknowledge{})
				stop(sys)
				visit(time.Hour, map[string]bool{"seen": false, "unseen": true, "group": true})
				visit(request.MaxKeep, map[string]bool{"unseen": false, "group": false})
			})
		})
	}
}
