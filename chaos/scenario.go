package chaos

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
)

// Scenario restricts a chaos run to certain faults or to one kind of workload.
type Scenario struct {
	Name, About string
	// Kinds lists the fault kinds to inject. A kind also selects its subkinds, so "kill" includes "kill.all". An empty
	// list selects all kinds.
	Kinds []string
	// Load restricts the workload to one kind of transfer. If it is empty, all kinds are run.
	Load purpose
	// Nodes is the default number of nodes; 0 means 3.
	Nodes int
	// Store is the default value for [MixOptions.Store].
	Store string
	// Retention is how long simulated nodes keep the records of finished jobs; 0 selects the default.
	Retention time.Duration
}

// expiryScenario uses the shortest retention period that a node accepts. Only its workload tolerates expired records.
var expiryScenario = Scenario{
	Name:      "expiry",
	About:     "retry completion groups under faults; with -simulate, records expire after a minute",
	Kinds:     []string{"kill", "drain", "restart", "cut", "store", "receiver"},
	Load:      mixRetried,
	Retention: time.Minute,
}

// Scenarios lists all scenarios. The first one combines all faults and workloads.
var Scenarios = []Scenario{
	{Name: "mix", About: "every fault, under a load of everything"},
	{Name: "kill", About: "kill -9 one node after another, and start it again", Kinds: []string{"kill"}},
	{
		Name:  "machine",
		About: "have one machine after another disappear, and come back",
		Kinds: []string{history.FaultMachine},
	},
	{
		Name:  "pause",
		About: "stop a node for a while, as a machine that hangs, and let it go on",
		Kinds: []string{"stop"},
	},
	{Name: "drain", About: "drain, restart, add and remove nodes", Kinds: []string{"drain", "restart", "join"}},
	{
		Name:  faultMaintenance,
		About: "drain, restart and uncordon each node, add one and remove one, under work that cannot resume",
		Kinds: []string{faultMaintenance},
	},
	{
		Name:  "partition",
		About: "cut nodes off from each other, both ways or one, and from the store",
		Kinds: []string{"cut", "link"},
	},
	{
		Name:  faultBroken,
		About: "break the share, the certificate, the network, the proxy or the clock of a running node",
		Kinds: []string{faultBroken},
	},
	{
		Name:  faultOrdinary,
		About: "let ordinary days pass, which must impair no node",
		Kinds: []string{faultOrdinary},
	},
	{
		Name:  "store",
		About: "have the store lose, refuse, throttle, delay and repeat calls, and be away",
		Kinds: []string{"store", "cut.store"},
	},
	{
		Name:  "outage",
		About: "have the state store throttle, be slow, be away and refuse expired keys, and kill nodes meanwhile",
		Kinds: []string{"store.tails", "store.throttle", "store.outage", "store.silent", "store.keys", "kill.fresh"},
	},
	{
		Name:  "postgres",
		About: "have PostgreSQL crash, drop connections and lose replies to commits, and kill nodes meanwhile",
		Kinds: []string{"database", "kill.fresh"},
		Store: storePostgres,
	},
	{
		Name:  history.FaultRollback,
		About: "have the state store go back in time, with nodes running or stopped",
		Kinds: []string{history.FaultRollback},
		Store: "memory",
	},
	{
		Name:  "far",
		About: "have origins, receivers of uploads and of webhooks misbehave",
		Kinds: []string{"origin", "far", "receiver"},
	},
	{Name: "upload", About: "kill nodes that send uploads", Kinds: []string{"kill", "far"}, Load: mixUpload},
	{
		Name:  "group",
		About: "kill nodes under transfer groups, one of which runs its members one by one",
		Kinds: []string{"kill"},
		Load:  mixGrouped,
	},
	{
		Name:  "complete",
		About: "kill nodes under completion groups, whose webhooks fail",
		Kinds: []string{"kill", "receiver"},
		Load:  mixCompletion,
	},
	expiryScenario,
	{
		Name:  "inbox",
		About: "kill nodes that move 2,000 files from OpenSSH to S3 while a partner writes them",
		Kinds: []string{"kill"},
		Load:  mixMoves,
	},
	{
		Name:  faultUpgrade,
		About: "upgrade from the last release one node after another, go back, and kill nodes meanwhile",
		Kinds: []string{faultUpgrade, "kill"},
	},
	{
		Name:  "torture",
		About: "kill a single node at one call to the store after the other, done or not",
		Kinds: []string{"kill.call"},
		Nodes: 1,
	},
}

// FindScenario returns the scenario with the given name.
func FindScenario(name string) (Scenario, error) {
	var names []string
	for _, s := range Scenarios {
		if s.Name == name {
			return s, nil
		}
		names = append(names, s.Name)
	}
	return Scenario{}, fmt.Errorf("no scenario has the name %q, these do: %s", name, strings.Join(names, ", "))
}

// Upgrades reports whether the scenario needs [MixOptions.OldBinary].
func (s Scenario) Upgrades() bool { return slices.Contains(s.Kinds, faultUpgrade) }

func (s Scenario) rollsBack() bool { return slices.Contains(s.Kinds, history.FaultRollback) }

func (s Scenario) maintains() bool { return slices.Contains(s.Kinds, faultMaintenance) }

// has reports whether the scenario injects a kind of fault.
func (s Scenario) has(kind string) bool {
	return len(s.Kinds) == 0 || slices.ContainsFunc(s.Kinds, func(k string) bool { return kind == k || strings.HasPrefix(kind, k+".") })
}
