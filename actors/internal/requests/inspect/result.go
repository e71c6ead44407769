package inspect

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// CheckResult returns the error of [transfer.State.CheckResult] for the completed transfer done, or the error
// of a destination that cannot be reached. spec repeats the request of done, and has the login. The source is not
// asked, and no access rules are applied.
func (in *Inspector) CheckResult(ctx context.Context, spec *request.Spec, done *transfer.State) error {
	if spec.Direction == request.Upload && !done.WritesFile() {
		return nil
	}
	result, err := in.resultFile(ctx, spec, done)
	if err != nil {
		return backend.AsError(err)
	}
	there, err := describeResult(ctx, result)
	if err != nil {
		return backend.AsError(err)
	}
	if err := done.CheckResult(there); err != nil || !in.Disproves(ctx, spec, done) {
		return err
	}
	return errcode.Invalid(errcode.IDConflict, "id",
		"transfer %s has completed, but its result is a web page or is still compressed; use another id, and overwrite the file", done.Spec.ID)
}

func (in *Inspector) resultFile(ctx context.Context, spec *request.Spec, done *transfer.State) (filemove.File, error) {
	if spec.Direction == request.Upload {
		return in.uploadedFile(ctx, spec, done)
	}
	return filemove.File{Backend: in.Stores.For(ctx).DestinationStore(spec), At: backend.At(spec.Destination.URL())}, nil
}

// ResultMissing reports whether the file of the completed transfer done is known to be gone. spec has the same
// destination, and the login.
func (in *Inspector) ResultMissing(ctx context.Context, spec *request.Spec, done *transfer.State) bool {
	result, err := in.resultFile(ctx, spec, done)
	if err != nil {
		return false
	}
	there, err := describeResult(ctx, result)
	return err == nil && there.Missing
}
