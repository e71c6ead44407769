package group

import "time"

// Behavior specifies whether a group's members run in parallel.
type Behavior string

// Behavior values. Parallel is the default.
const (
	// Parallel runs up to Spec.Limit members at a time.
	Parallel Behavior = "PARALLEL"
	// Serialized runs one member at a time.
	Serialized Behavior = "SERIALIZED"
)

// Spec is the user's specification of a group.
type Spec struct {
	Name     string   `option:"name"`
	Behavior Behavior `option:"behavior"`
	// Limit is the maximum number of members that run at once, or 0 for no limit. It is 1 for a serialized group.
	Limit int `option:"limit"`
	// StrictOrder specifies that a member keeps its turn while it is paused or waiting to retry, so later members
	// cannot overtake it.
	StrictOrder bool `option:"strict_order"`
	// Timetable specifies when members may run, in the node's local time. For example, "22:00,off 06:00,0" allows them
	// to run only at night, since "off" means no rate limit. An empty timetable allows them to run at any time. See
	// [link.ParseTimetable].
	Timetable string            `option:"timetable"`
	Labels    map[string]string `option:"labels"`
}

// State is a group's persisted state.
type State struct {
	Spec   Spec `record:",inline"`
	Paused bool `record:"paused"`
	// Positions holds the positions of moved members, in Unix nanoseconds. A position replaces the member's creation
	// time for ordering.
	Positions map[string]int64 `record:"places"`
	Created   time.Time        `record:"created"`
	Updated   time.Time        `record:"updated"`
}

// Where is the new position of a member.
type Where string

// The values of Where.
const (
	First Where = "FIRST"
	Last  Where = "LAST"
	// Before and After place the member next to another member.
	Before Where = "BEFORE"
	After  Where = "AFTER"
	// PlayFromHere moves all preceding members to the end. Running members among them lose their
	// permits.
	PlayFromHere Where = "PLAY_FROM_HERE"
)

// Move changes the position of a member.
type Move struct {
	ID    string
	Where Where
	// Other is the member that Before and After refer to.
	Other string
}

// Change is a user's update to a group. Nil fields are left unchanged.
type Change struct {
	Behavior    *Behavior
	Limit       *int
	StrictOrder *bool
	Timetable   *string
	Paused      *bool
	Move        *Move
}
