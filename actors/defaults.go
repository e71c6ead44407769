package actors

import (
	"context"
	"time"

	"godwit/actors/job"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Defaults for missing parts of a Config.

// noUploads refuses all uploads.
type noUploads struct{}

func noSender() *upload.Failure { return &upload.Failure{Err: noSenderError()} }

func noSenderError() *errcode.Error {
	return errcode.Errorf(errcode.UploadProtocol, "this node sends no uploads")
}

func (noUploads) Probe(context.Context, *upload.Upload) (upload.Choice, *upload.Failure) {
	return upload.Choice{}, noSender()
}

func (noUploads) OpenSession(context.Context, *upload.Upload) (upload.Opened, *upload.Failure) {
	return upload.Opened{}, noSender()
}

func (noUploads) FindSession(context.Context, *upload.Upload) (upload.Found, *upload.Failure) {
	return upload.Found{}, noSender()
}

func (noUploads) Send(context.Context, *upload.Upload, int64, upload.Progress) (*upload.Answer, *upload.Failure) {
	return nil, noSender()
}

func (noUploads) Discard(context.Context, *upload.Upload, string) *errcode.Error {
	return noSenderError()
}

// nopMeter counts nothing.
type nopMeter struct{}

func (nopMeter) Received(string, int64)                   {}
func (nopMeter) HostFailed(string, time.Duration)         {}
func (nopMeter) Sent(string, int64)                       {}
func (nopMeter) GroupTrigger(string)                      {}
func (nopMeter) TaskDelivery(string)                      {}
func (nopMeter) Refetched(string, int64)                  {}
func (nopMeter) Takeover(string, time.Duration)           {}
func (nopMeter) Fenced()                                  {}
func (nopMeter) StateWrite(string, string, time.Duration) {}
func (nopMeter) Waited(request.Priority, time.Duration)   {}
func (nopMeter) Ended(job.End)                            {}
func (nopMeter) Transfers(string, string, int)            {}
