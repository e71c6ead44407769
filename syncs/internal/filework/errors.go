package filework

import "errors"

// stopError wraps an error that stops [Pool.Run] regardless of its code.
type stopError struct{ error }

func (e stopError) Unwrap() error { return e.error }

// Stop wraps err so that it stops [Pool.Run]. It returns nil if err is nil.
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
