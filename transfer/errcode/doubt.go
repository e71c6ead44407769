package errcode

// DoubtsContent reports whether a warning with this code means that the result may have wrong or too few bytes.
func (c Code) DoubtsContent() bool {
	return c == WebPage || c == Protocol || c == WrongSize || c == Encoded
}
