package api

import (
	"cmp"
	"context"
	"unicode/utf8"

	"godwit/internal/caller"
	"godwit/node/api/auth"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// maxReason is the maximum length of a cancellation reason in bytes.
const maxReason = 1024

func (s *service) StartTransfer(ctx context.Context, req *pb.StartTransferRequest) (*pb.Transfer, error) {
	return s.command(ctx, req.GetId(), transfer.Start{}, "")
}

func (s *service) PauseTransfer(ctx context.Context, req *pb.PauseTransferRequest) (*pb.Transfer, error) {
	return s.command(ctx, req.GetId(), transfer.Pause{Unattended: req.GetUnattended()}, "")
}

func (s *service) ResumeTransfer(ctx context.Context, req *pb.ResumeTransferRequest) (*pb.Transfer, error) {
	return s.command(ctx, req.GetId(), transfer.Resume{}, "")
}

func (s *service) RetryTransfer(ctx context.Context, req *pb.RetryTransferRequest) (*pb.Transfer, error) {
	return s.command(ctx, req.GetId(), transfer.Retry{KeepOrder: req.GetKeepOrder()}, "")
}

func (s *service) AcknowledgeTransfer(ctx context.Context, req *pb.AcknowledgeTransferRequest) (*pb.Transfer, error) {
	return s.command(ctx, req.GetId(), transfer.Acknowledge{}, "")
}

func (s *service) DeleteTransfer(ctx context.Context, req *pb.DeleteTransferRequest) (*pb.DeleteTransferResponse, error) {
	_, err := s.command(ctx, req.GetId(), transfer.Purge{Named: true}, "")
	return &pb.DeleteTransferResponse{}, err
}

func (s *service) CancelTransfer(ctx context.Context, req *pb.CancelTransferRequest) (*pb.Transfer, error) {
	ev, err := cancelFor(ctx, req.GetReason())
	if err != nil {
		return nil, err
	}
	return s.command(ctx, req.GetId(), ev, "")
}

// cancelFor returns a Cancel event that records the caller and the given reason.
func cancelFor(ctx context.Context, reason string) (transfer.Event, error) {
	if len(reason) > maxReason || !utf8.ValidString(reason) {
		return nil, errcode.FieldErrorf(errcode.TooLarge, "reason", "reason must be at most %d bytes", maxReason)
	}
	return transfer.Cancel{By: cmp.Or(caller.Name(ctx), auth.Anonymous), ByUser: caller.User(ctx), Reason: reason}, nil
}

func (s *service) UpdateTransfer(ctx context.Context, req *pb.UpdateTransferRequest) (*pb.Transfer, error) {
	ev, e := translate.ToUpdate(req)
	if e != nil {
		return nil, e
	}
	if ev.Group != nil {
		ev.Group = new(caller.Qualify(ctx, *ev.Group))
	}
	if ev.Source != nil {
		if err := s.checkNewURL(ctx, req.GetId(), *ev.Source); err != nil {
			return nil, err
		}
	}
	updated, err := s.command(ctx, req.GetId(), ev, req.GetEtag())
	if err != nil || req.CompletionGroup == nil {
		return updated, err
	}
	return s.join(ctx, req.GetId(), req.GetCompletionGroup())
}

// checkNewURL rejects a replacement URL that is just the redacted form of the transfer's current URL; see
// [translate.RejectRedactedURL].
func (s *service) checkNewURL(ctx context.Context, id, url string) error {
	id, e := transferID(ctx, id)
	if e != nil {
		return e
	}
	now, err := s.Engine.Get(ctx, id)
	if err != nil {
		return err
	}
	return translate.RejectRedactedURL(url, now.State.Spec.Server().URL())
}

// join adds a transfer to a completion group. It runs after all other changes, because the group may reject the
// transfer.
func (s *service) join(ctx context.Context, id, group string) (*pb.Transfer, error) {
	if e := request.CheckCompletionID(group, "completionGroup"); e != nil {
		return nil, e
	}
	id = caller.Qualify(ctx, id)
	if _, err := s.Sets.AddToCompletion(ctx, caller.Qualify(ctx, group), []string{id}); err != nil {
		return nil, err
	}
	return answer(s.Engine.Get(ctx, id))
}
