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

// TestRefusedAtFirst has a job need a host while another node is still returning its connections:
// the job does not wait for the next regular renewal.
func TestRefusedAtFirst(t *testing.T) {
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
			<-time.After(10 * time.Second) // what the library has started ends by itself
		}()
		system.Root.Send(slots, topology)
		<-time.After(2 * rebalanceTime) // renewals are regular again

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
