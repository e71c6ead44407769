package inspect

import (
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
)

// evidence lazily fetches the information that [current.Compare] needs.
type evidence struct {
	there current.Destination
	// askSource describes the source. It may send a second request if the first response is insufficient.
	askSource       func(suffices func(*current.Source) bool) (Comparison, error)
	readSource      func() ([]content.Checksum, error)
	readDestination func(*current.Destination) error
}

// compare runs the comparison, fetching each piece of information at most once, cheapest first.
func (e *evidence) compare(remembered *current.Remembered, policy current.Policy) (c Comparison, err error) {
	judge := func(source *current.Source) current.Status {
		return current.Compare(source, e.there, remembered, policy)
	}
	if judge(nil) == current.NeedsSource {
		c, err = e.askSource(func(source *current.Source) bool { return judge(source) != current.Unproven })
	}
	if isMissing(err) && policy.Strictness == current.Lenient {
		c.Source = &current.Source{Missing: true}
		err = nil
	}
	if err == nil && judge(c.Source) == current.NeedsSourceChecksum {
		c.Source.Checksums, err = e.readSource()
	}
	if err == nil && judge(c.Source) == current.NeedsChecksums {
		err = e.readDestination(&e.there)
	}
	if err != nil {
		return Comparison{}, backend.AsError(err)
	}
	status := judge(c.Source)
	c.Unchanged = status == current.Unchanged
	c.Different = status == current.Different
	return c, nil
}

func isMissing(err error) bool { return errcode.IsMissing(err) || errors.Is(err, storage.ErrNotFound) }
