package request

import "godwit/transfer/locator"

// DirectionTo returns the direction of a transfer to a destination.
func DirectionTo(destination string) Direction {
	if onServer(destination) {
		return Upload
	}
	return Download
}

// BetweenServers reports whether a transfer reads from one server and writes to another, so that
// each end has its own headers and network settings.
func (s *Spec) BetweenServers() bool { return s.Direction == Upload && onServer(s.Source) }

func onServer(url string) bool { return locator.SchemeOf(url).HasHost() }
