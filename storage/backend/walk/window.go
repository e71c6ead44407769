package walk

// growAfter is how many reads in a row must succeed, at first, before one more may run at a time.
const growAfter = 100

// window is how many reads run at a time. It is halved when the server refuses one, and grows slowly.
type window struct {
	size, most int
	// round counts how often the window has shrunk. grown is set if it has grown in this round.
	round int
	grown bool
	// successes counts the reads since the last change or failure. The window grows when it reaches
	// needed.
	successes, needed int
}

// ticket is the state of a window when a read began.
type ticket struct {
	round int
	// trial is set if the window had just grown.
	trial bool
}

func newWindow(most int) window { return window{size: most, most: most, needed: growAfter} }

func (w *window) ticket() ticket {
	return ticket{round: w.round, trial: w.grown && w.successes < w.size}
}

// shrink reacts to the failure of a read. Reads that fail together count once. A server that has a fixed
// limit is tried ever more rarely, because a refusal may cost a timeout.
func (w *window) shrink(t ticket) {
	w.successes = 0
	if t.round != w.round {
		return
	}
	w.round++
	w.grown = false
	w.size = max(w.size/2, 1)
	if t.trial {
		w.needed *= 4
	}
}

func (w *window) succeeded() {
	w.successes++
	if w.successes >= w.needed && w.size < w.most {
		w.size++
		w.grown = true
		w.successes = 0
	}
}
