package session

import "godwit/node/health/shortage"

// SpoolIsFull reports whether spooling should stop after size bytes. The limit is half of the space that was initially
// free in the data folder. SpoolIsFull requires an embedded session.
func (s *Session) SpoolIsFull(size int64) bool {
	free, err := shortage.FreeSpace(s.background.folder.DataDir)
	return err == nil && float64(size) >= free
}
