package errcode

// IsContentWarning reports whether a warning with this code means that the result may have wrong or too few bytes.
func (c Code) IsContentWarning() bool {
	return c.DisprovesContent() || c == MaybePage || c == Protocol || c == WrongSize
}

// DisprovesContent reports whether a warning with this code is evidence that the result is wrong.
func (c Code) DisprovesContent() bool { return c == WebPage || c == Encoded }
