package fetch

// drain stops a fetcher that has panicked, so that no worker waits for its loop.
func (f *fetcher) drain() {
	f.run.Stop()
	for _, m := range f.held {
		m.worker.next <- assignment{}
	}
	for len(f.workers) > 0 || f.commits > 0 {
		switch m := (<-f.messages).(type) {
		case advance:
			m.worker.next <- assignment{}
		case committing:
			f.commits++
		case committed:
			if m.background {
				f.commits--
			}
		case finished:
			delete(f.workers, m.worker.id)
		}
	}
}
