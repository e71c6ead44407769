package transfer

import "slices"

// StillNeeds reports whether a delayed effect (see [After]) must still be executed, given that the
// state may have changed meanwhile.
func (s *State) StillNeeds(e Effect) bool {
	switch e := e.(type) {
	case Begin:
		return s.MaybeBegun && s.Phase.Terminal() && e.Token == s.Gen.Token
	case Complete:
		return s.Phase == PhaseCompleting && e.Upload == s.Gen.Upload && !s.Delivered
	case RemoveSource:
		return s.Phase == PhaseCompleting && s.Delivered
	case Delete:
		return s.Purging
	case Remove:
		return slices.Contains(s.Garbage, e.Upload)
	}
	return true
}
