package check

// daysDoNoHarm checks promise L12: an ordinary day impairs no node, raises no warning, and leaves each node its share.
func daysDoNoHarm(v *view) Result {
	var r Result
	for _, e := range v.Days {
		for _, harm := range e.Day.Harm {
			r.violate(e.At, e.Day.Kind, "%s", harm)
		}
	}
	return r.of(len(v.Days), "ordinary days")
}
