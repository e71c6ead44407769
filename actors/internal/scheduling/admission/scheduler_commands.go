package admission

// command identifies a CLI command and its concurrency limit (0 means unlimited).
type command struct {
	id    string
	slots int
}

// isFull reports whether a command has reached its concurrency limit.
func (s *scheduler) isFull(c command, countAwaiting bool) bool {
	if c.slots == 0 {
		return false
	}
	running := 0
	for _, g := range s.running {
		running += oneIf(g.command == c && (countAwaiting || g.class != awaitingResponse))
	}
	return running >= c.slots
}

// waitForCommand queues a job until its command has a free slot.
func (s *scheduler) waitForCommand(e *waiter) {
	if s.commandQueues[e.request.command] == nil {
		s.commandQueues[e.request.command] = newQueue()
	}
	s.commandQueues[e.request.command].push(e)
}

// requeueCommandJobs moves one job back to the slot queue for each command that is below its limit.
func (s *scheduler) requeueCommandJobs() {
	for c, jobs := range s.commandQueues {
		if t := jobs.choose(func(*namespaceState) (int, bool) { return 0, true }); t == nil {
			delete(s.commandQueues, c)
		} else if !s.isFull(c, false) {
			s.waiting.push(jobs.pop(t, false))
		}
	}
}
