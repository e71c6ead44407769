package errcode

// IsContentWarning reports whether a warning with this code indicates that the result may be corrupt or incomplete.
func (c Code) IsContentWarning() bool {
	return c.DisprovesContent() || c == Protocol || c == WrongSize
}

// DisprovesContent reports whether a warning with this code is evidence that the result is wrong.
func (c Code) DisprovesContent() bool { return c == WebPage || c == Encoded }
