package errcode

const overwriteAdvice = "to overwrite it anyway, run the command again"

// NewerDestination returns the error of a delayed job for a file that it does not replace.
func NewerDestination() *Error {
	return Errorf(DestChanged, "not overwritten: the destination changed after the job was submitted; "+overwriteAdvice)
}

// NewerStatus is like [NewerDestination], for a local file of which only the status change time is newer.
func NewerStatus() *Error {
	return Errorf(DestChanged, "not overwritten: the destination was replaced, or its mode or links changed, after the job was submitted; "+overwriteAdvice)
}

// NewerSource returns the error of a delayed move for a file that it skips.
func NewerSource() *Error {
	return Errorf(SourceChanged, "not moved: the source was modified after the move was submitted; to move it, run the command again")
}
