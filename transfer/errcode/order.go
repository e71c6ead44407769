package errcode

// NewerDestination returns the error of work that has waited, for a file that it does not replace.
func NewerDestination() *Error {
	return Errorf(DestChanged, "the file was kept, because it is newer than this work, which has waited; to replace it, repeat the command")
}

// NewerSource returns the error of a move that has waited, for a file that it does not take.
func NewerSource() *Error {
	return Errorf(SourceChanged, "the source was left alone, because it is newer than this move, which has waited; to move it, repeat the command")
}
