package admission

// isFull reports whether the node of a command has reached the command's limit; see [Config.MaxFiles].
func (s *scheduler) isFull(countAwaiting bool) bool {
	if s.maxFiles == 0 {
		return false
	}
	running := 0
	for _, g := range s.running {
		running += oneIf(countAwaiting || g.class != awaitingResponse)
	}
	return running >= s.maxFiles
}

// requeueBelowLimit moves one job back to the slot queue if the command is below its limit.
func (s *scheduler) requeueBelowLimit() {
	if t := s.overLimit.choose(func(*namespaceState) (int, bool) { return 0, true }); t != nil && !s.isFull(false) {
		s.waiting.push(s.overLimit.pop(t, false))
	}
}
