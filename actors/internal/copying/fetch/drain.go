package fetch

// drain stops a fetcher that has panicked, so that no worker waits for its loop.
func (s *fetcher) drain() {
	s.run.Stop()
	for _, m := range s.held {
		m.worker.next <- assignment{}
	}
	for len(s.workers) > 0 || s.commits > 0 {
		switch m := (<-s.messages).(type) {
		case advance:
			m.worker.next <- assignment{}
		case committing:
			s.commits++
		case committed:
			if m.background {
				s.commits--
			}
		case finished:
			delete(s.workers, m.worker.id)
		}
	}
}
