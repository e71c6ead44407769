package errcode

const overwriteAdvice = "to overwrite it anyway, run the command again"

// NewerDestination returns the error for a delayed job that does not overwrite a file because it changed after
// submission.
func NewerDestination() *Error {
	return Errorf(DestChanged, "not overwritten: the destination changed after the job was submitted; "+overwriteAdvice)
}

// NewerStatus is like [NewerDestination], but for a local file whose ctime is later than the job's submission while its
// modification time is not.
func NewerStatus() *Error {
	return Errorf(DestChanged, "not overwritten: the destination was replaced, or its mode or links changed, after the job was submitted; "+overwriteAdvice)
}

// NewerSource returns the error for a delayed move that skips a file because it changed after submission.
func NewerSource() *Error {
	return Errorf(SourceChanged, "not moved: the source was modified after the move was submitted; to move it, run the command again")
}
