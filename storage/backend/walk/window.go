package walk

// growAfter is how many reads in a row must succeed before one more may run at a time.
const growAfter = 100

// window is how many reads run at a time. It is halved when the server refuses one, and grows slowly.
type window struct {
	size, most int
	// round counts how often the window has shrunk.
	round     int
	successes int
}

func newWindow(most int) window { return window{size: most, most: most} }

// shrink reacts to the failure of a read that began in a round. Reads that fail together count once.
func (w *window) shrink(round int) {
	w.successes = 0
	if round == w.round {
		w.round++
		w.size = max(w.size/2, 1)
	}
}

func (w *window) succeeded() {
	w.successes++
	if w.successes%growAfter == 0 {
		w.size = min(w.size+1, w.most)
	}
}
