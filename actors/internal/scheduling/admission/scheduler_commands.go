package admission

// command is one of the commands that share a node. At most slots of its jobs run at a time; 0 is no limit.
type command struct {
	id    string
	slots int
}

// isFull reports whether a command has reached its limit. Silent jobs count only if withSilent is set.
func (s *scheduler) isFull(c command, withSilent bool) bool {
	if c.slots == 0 {
		return false
	}
	running := 0
	for _, g := range s.running {
		running += oneIf(g.command == c && (withSilent || g.class != silent))
	}
	return running >= c.slots
}

// park makes a job wait until its command has room.
func (s *scheduler) park(e *waiter) {
	if s.parked[e.request.command] == nil {
		s.parked[e.request.command] = newQueue()
	}
	s.parked[e.request.command].push(e)
}

// unpark lets the next job of each command that has room wait for a slot again.
func (s *scheduler) unpark() {
	for c, jobs := range s.parked {
		if t := jobs.choose(func(*tenant) (int, bool) { return 0, true }); t == nil {
			delete(s.parked, c)
		} else if !s.isFull(c, false) {
			s.waiting.push(jobs.pop(t, false))
		}
	}
}
