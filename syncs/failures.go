package syncs

import (
	"slices"

	"godwit/transfer/errcode"
)

// Failure summarizes the failures with one error code. Err and Path describe the first of them.
type Failure struct {
	Err   *errcode.Error
	Path  string
	Count int64
}

// AddFailure counts the failure of a path.
func AddFailure(failures []Failure, path string, err *errcode.Error) []Failure {
	i := slices.IndexFunc(failures, func(f Failure) bool { return f.Err.Code == err.Code })
	if i < 0 {
		return append(failures, Failure{Err: err, Path: path, Count: 1})
	}
	failures[i].Count++
	return failures
}
