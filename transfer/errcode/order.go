package errcode

// NewerDestination returns the error of work that has waited, for a file that it does not replace.
func NewerDestination() *Error {
	return Errorf(DestChanged, "the file was written while this work waited, so it was kept; to replace it, repeat the command")
}

// NewerSource returns the error of a move that has waited, for a file that it does not take.
func NewerSource() *Error {
	return Errorf(SourceChanged, "the source was written while this move waited, so it was left alone; to move it, repeat the command")
}
