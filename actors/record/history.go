package record

import (
	"time"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/request"
)

func encodeNotifications(list []request.Notification) []*recordpb.Notification {
	out := make([]*recordpb.Notification, len(list))
	for i, n := range list {
		out[i] = &recordpb.Notification{
			Channel: n.Channel,
			Success: n.Success,
			Failure: n.Failure,
			Tag:     n.Tag,
			TtlMs:   n.TTL.Milliseconds(),
		}
	}
	return out
}

func decodeNotifications(list []*recordpb.Notification) []request.Notification {
	var out []request.Notification
	for _, n := range list {
		out = append(out, request.Notification{
			Channel: n.Channel,
			Success: n.Success,
			Failure: n.Failure,
			Tag:     n.Tag,
			TTL:     time.Duration(n.TtlMs) * time.Millisecond,
		})
	}
	return out
}

func encodeHistory(list []transfer.Attempt) []*recordpb.Attempt {
	out := make([]*recordpb.Attempt, len(list))
	for i, a := range list {
		out[i] = &recordpb.Attempt{
			Time:       Timestamp(a.Time),
			Url:        a.URL,
			Status:     int32(a.Status),
			Offset:     a.Offset,
			Error:      EncodeError(a.Err),
			Node:       a.Node,
			Whole:      a.Whole,
			EndTime:    Timestamp(a.Ended),
			EndReason:  string(a.EndReason),
			LaterBytes: a.LaterBytes,
		}
	}
	return out
}

func decodeHistory(list []*recordpb.Attempt) []transfer.Attempt {
	var out []transfer.Attempt
	for _, a := range list {
		out = append(out, transfer.Attempt{
			Time:       FromTimestamp(a.Time),
			URL:        a.Url,
			Status:     int(a.Status),
			Offset:     a.Offset,
			Err:        DecodeError(a.Error),
			Node:       a.Node,
			Whole:      a.Whole,
			Ended:      FromTimestamp(a.EndTime),
			EndReason:  transfer.EndReason(a.EndReason),
			LaterBytes: a.LaterBytes,
		})
	}
	return out
}

func encodeFallbacks(list []transfer.Fallback) []*recordpb.Fallback {
	out := make([]*recordpb.Fallback, len(list))
	for i, f := range list {
		out[i] = &recordpb.Fallback{
			Kind:        string(f.Kind),
			Source:      int32(f.Source),
			Connections: int32(f.Connections),
			Reason:      chars.EscapeInvalid(f.Reason),
		}
	}
	return out
}

func decodeFallbacks(list []*recordpb.Fallback) []transfer.Fallback {
	var out []transfer.Fallback
	for _, f := range list {
		out = append(out, transfer.Fallback{
			Kind:        transfer.FallbackKind(f.Kind),
			Source:      int(f.Source),
			Connections: int(f.Connections),
			Reason:      f.Reason,
		})
	}
	return out
}

func encodePin(p request.Pin) *recordpb.Pin {
	if p == (request.Pin{}) {
		return nil
	}
	return &recordpb.Pin{Etag: p.ETag, Size: p.Size, Modified: Timestamp(p.Modified), Original: Timestamp(p.Original)}
}

func decodePin(p *recordpb.Pin) request.Pin {
	return request.Pin{
		ETag:     p.GetEtag(),
		Size:     p.GetSize(),
		Modified: FromTimestamp(p.GetModified()),
		Original: FromTimestamp(p.GetOriginal()),
	}
}
