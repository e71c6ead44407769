package actors

import (
	"godwit/actors/internal/base/local"
	"godwit/actors/internal/requests/intake"
	"godwit/actors/internal/requests/lists"
	"godwit/actors/internal/sharding/router"
)

// Internals exposes the parts of a [System] that package systemtest needs to inspect or deliberately crash.
type Internals struct {
	Actors *local.Actors
	Router *router.Router
	Intake *intake.Intake
	Lister *lists.Lister
}

// Internals returns the system's components. It is for tests only.
func (s *System) Internals() Internals {
	return Internals{Actors: s.actors, Router: s.router, Intake: s.intake, Lister: s.lists}
}
