package filework

import "errors"

// stopError wraps an error that stops [Pool.Run] whatever its code is.
type stopError struct{ error }

func (e stopError) Unwrap() error { return e.error }

// Stop marks an error, which may be nil, as one that stops [Pool.Run].
func Stop(err error) error {
	if err == nil {
		return nil
	}
	return stopError{err}
}

// IsStop reports whether an error comes from [Stop].
func IsStop(err error) bool {
	_, stops := errors.AsType[stopError](err)
	return stops
}
