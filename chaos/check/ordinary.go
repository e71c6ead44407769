package check

// daysDoNoHarm checks guarantee L12: routine operations cause no warnings or degraded nodes, and every node keeps
// receiving jobs.
func daysDoNoHarm(v *view) Result {
	var r Result
	for _, e := range v.Days {
		for _, harm := range e.Day.Harm {
			r.violate(e.At, e.Day.Kind, "%s", harm)
		}
	}
	return r.of(len(v.Days), "ordinary days")
}
