package hostlimit

// servedRetryWeight is the number of rejected retries that one successful retry cancels out. Even a very low rate limit
// lets some retries through, whereas broken files always fail.
const servedRetryWeight = 30

// refusedFiles tracks a sample of the resources whose last request was rejected, and whether retrying them succeeds.
// The zero value is ready to use.
type refusedFiles struct {
	// tags is a hash table of rejected resources. On a collision, the new entry overwrites the old one.
	tags [1024]uint16
	// failedRetries increases with each rejected retry and decreases with each successful one.
	failedRetries int
}

// entry returns the table slot for a subject and the nonzero tag that identifies the subject in that slot.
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

// remove records that a subject was served and reports whether it had been rejected before.
func (f *refusedFiles) remove(subject uint64) bool {
	entry, tag := f.entry(subject)
	if *entry != tag {
		return false
	}
	*entry = 0
	f.failedRetries = max(f.failedRetries-servedRetryWeight, -2*servedRetryWeight)
	return true
}
