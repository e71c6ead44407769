package hostlimit

// servedRetryWeight is how many refused retries one served retry outweighs. Even a very low rate limit lets some
// retries through, and broken files let none.
const servedRetryWeight = 30

// refusedFiles remembers a sample of the subjects whose last request was refused, and how their retries end. The
// zero value is ready to use.
type refusedFiles struct {
	// tags is a hash table in which a subject replaces any other with the same index.
	tags [1024]uint16
	// failedRetries rises with each retry that is refused, and falls with each that is served.
	failedRetries int
}

// entry returns the entry for a subject, and the value that marks the subject there, which is never 0.
func (f *refusedFiles) entry(subject uint64) (_ *uint16, tag uint16) {
	size := uint64(len(f.tags))
	return &f.tags[subject%size], uint16(subject/size)<<1 | 1
}

func (f *refusedFiles) contains(subject uint64) bool {
	entry, tag := f.entry(subject)
	return *entry == tag
}

func (f *refusedFiles) add(subject uint64) {
	entry, tag := f.entry(subject)
	if *entry == tag {
		f.failedRetries = min(f.failedRetries+1, 2*servedRetryWeight)
	}
	*entry = tag
}

// remove records that a subject was served, and reports whether it had been refused.
func (f *refusedFiles) remove(subject uint64) bool {
	entry, tag := f.entry(subject)
	if *entry != tag {
		return false
	}
	*entry = 0
	f.failedRetries = max(f.failedRetries-servedRetryWeight, -2*servedRetryWeight)
	return true
}
