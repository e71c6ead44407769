package admission

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/cluster/placement"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// TestEmptyLeaseIsRetriedEarly checks that a job does not wait for the next regular renewal if another node is still releasing
// its connections to the host.
func TestEmptyLeaseIsRetriedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		topology := &placement.Topology{Members: []placement.Member{
			{Name: "here", Incarnation: "1", State: placement.Alive}, {Name: "there", Incarnation: "1", State: placement.Alive},
		}}
		host := "a.example"
		for placement.OwnerOfKey(topology.Members, host) != "there" {
			host = "a" + host
		}
		freed := make(chan struct{})
		cfg := Config{Node: "here", Slots: 5}
		cfg.Ask = func(context.Context, placement.Member, *clusterpb.HostLimitCall) (*clusterpb.HostLimitResult, error) {
			granted := lease{host: host}
			select {
			case <-freed:
				granted.connections = 8
			default:
			}
			return encodeLeases([]lease{granted}), nil
		}
		system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
		slots := system.Root.Spawn(actor.PropsFromProducer(NewSlots(cfg)))
		defer func() {
			_ = system.Root.StopFuture(slots).Wait()
			system.Shutdown()
			<-time.After(10 * time.Second) // wait for protoactor's goroutines to exit
		}()
		system.Root.Send(slots, topology)
		<-time.After(2 * rebalanceTime) // wait until the renewal interval is back to normal

		granted := make(chan time.Time, 1)
		job := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*Granted); ok {
				granted <- time.Now()
			}
		}))
		defer system.Root.Stop(job)
		began := time.Now()
		system.Root.Send(slots, &Request{ID: "a", ReplyTo: job, Host: host})
		<-time.After(fastRenewInterval / 2)
		close(freed)
		if took := (<-granted).Sub(began); took > 2*fastRenewInterval {
			t.Errorf("granted after %v", took)
		}
	})
}
