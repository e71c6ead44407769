package check

// staysUp checks guarantee L4: no node crashes or logs an error, and all nodes agree on cluster membership after the
// faults.
func staysUp(v *view) Result {
	var r Result
	lives := 0
	for _, node := range v.Nodes() {
		for _, l := range v.Lives(node) {
			lives++
			if l.Ended && !l.Wanted {
				r.violate(l.End, node, "its life %d ended by itself with code %d", l.Number, l.Code)
			}
		}
	}
	for _, e := range v.Findings {
		r.violate(e.At, e.Node, "%s", e.Finding.Text)
	}
	return r.of(lives, "lives of nodes")
}

// withinMemory checks guarantee S9: memory usage stays within its limit.
func withinMemory(v *view) Result {
	var r Result
	for _, e := range v.Samples {
		if e.Sample.Resident > v.Run.Memory {
			r.violate(e.At, e.Node, "%s are resident, %s may be", bytesOf(e.Sample.Resident), bytesOf(v.Run.Memory))
		}
	}
	return r.of(len(v.Samples), "samples")
}
