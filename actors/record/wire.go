package record

import (
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/actors/record/upgrade"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Transfers are sent between nodes in their record format. Secrets are encrypted with the key that all nodes share, and
// never appear in the displayed fields.

// EncodeNew encodes a new transfer for sending to its owner.
func EncodeNew(s *transfer.State, sealer Sealer) (*recordpb.Transfer, error) {
	out := &recordpb.Transfer{}
	encodeState(out, s)
	var err error
	out.Sealed, err = sealSecret(secretOf(s), s.Spec.ID, sealer)
	return out, err
}

// DecodeNew is the inverse of EncodeNew.
func DecodeNew(t *recordpb.Transfer, sealer Sealer) (transfer.State, error) {
	if t.GetId() == "" {
		return transfer.State{}, errors.New("request has no transfer")
	}
	secret, err := openSecret(t.GetSealed(), t.GetId(), sealer)
	if err != nil {
		return transfer.State{}, err
	}
	return *decodeState(t, secret), nil
}

func sealSecret(secret *recordpb.Secret, id string, sealer Sealer) ([]byte, error) {
	plain, err := proto.Marshal(secret)
	if err != nil {
		return nil, fmt.Errorf("encode secrets for %s: %w", id, err)
	}
	return sealer.Seal(TransferKey(id), plain)
}

func openSecret(sealed []byte, id string, sealer Sealer) (*recordpb.Secret, error) {
	plain, err := sealer.Open(TransferKey(id), sealed)
	if err != nil {
		return nil, fmt.Errorf("decrypt secrets for %s (check that all nodes use the same secrets key): %w", id, err)
	}
	secret := &recordpb.Secret{}
	if err := proto.Unmarshal(upgrade.Sealed(plain), secret); err != nil {
		return nil, fmt.Errorf("decode secrets for %s: invalid data", id)
	}
	return secret, nil
}

// EncodeCommand encodes a command for sending to another node.
func EncodeCommand(id, etag string, ev transfer.Event, sealer Sealer) (*clusterpb.CommandCall, error) {
	c := &clusterpb.CommandCall{Id: id, Etag: etag}
	switch ev := ev.(type) {
	case transfer.Start:
		c.Command = &clusterpb.CommandCall_Start{Start: &clusterpb.Start{}}
	case transfer.Supply:
		c.Command = &clusterpb.CommandCall_Supply{Supply: &clusterpb.Supply{Source: encodeURL(ev.Source), Pin: pinFields.Optional(&ev.Pin)}}
	case transfer.Pause:
		c.Command = &clusterpb.CommandCall_Pause{Pause: &clusterpb.Pause{Unattended: ev.Unattended}}
	case transfer.Resume:
		c.Command = &clusterpb.CommandCall_Resume{Resume: &clusterpb.Resume{}}
	case transfer.Acknowledge:
		c.Command = &clusterpb.CommandCall_Acknowledge{Acknowledge: &clusterpb.Acknowledge{}}
	case transfer.Purge:
		c.Command = &clusterpb.CommandCall_Delete{Delete: &clusterpb.Delete{}}
	case transfer.Retry:
		c.Command = &clusterpb.CommandCall_Retry{Retry: &clusterpb.Retry{KeepOrder: ev.KeepOrder}}
	case transfer.Cancel:
		c.Command = &clusterpb.CommandCall_Cancel{Cancel: &clusterpb.Cancel{By: ev.By, ByUser: ev.ByUser, Reason: ev.Reason, IfStalled: ev.IfStalled}}
	case transfer.Update:
		update, err := wireUpdate(id, &ev, sealer)
		if err != nil {
			return nil, err
		}
		c.Command = &clusterpb.CommandCall_Update{Update: update}
	default:
		return nil, fmt.Errorf("%T is not a command", ev)
	}
	return c, nil
}

func wireUpdate(id string, ev *transfer.Update, sealer Sealer) (*clusterpb.Update, error) {
	u := &clusterpb.Update{
		HasSource:       ev.Source != nil,
		HasHeaders:      ev.Headers != nil,
		SetHeaders:      len(ev.SetHeaders) > 0,
		AppendHeaders:   len(ev.AppendHeaders) > 0,
		RemoveHeaders:   ev.RemoveHeaders,
		HasNetwork:      ev.Network != nil,
		Priority:        (*string)(ev.Priority),
		Cost:            (*string)(ev.Cost),
		RateLimit:       ev.RateLimit,
		RateSchedule:    ev.RateSchedule,
		Group:           ev.Group,
		CompletionGroup: ev.CompletionGroup,
		WhileAttached:   ev.WhileAttached,
		NameLater:       ev.NameLater,
	}
	if ev.RetryFor != nil {
		u.RetryForMs = new(ev.RetryFor.Milliseconds())
	}
	if ev.Start != nil {
		u.StartTime = timestamppb.New(*ev.Start)
	}
	secret := &recordpb.Secret{Headers: encodeHeaders(ev.SetHeaders)}
	if ev.Source != nil {
		secret.Source = *ev.Source
	}
	if ev.Network != nil {
		secret.Network = networkFields.Optional(ev.Network)
	}
	if ev.Headers != nil {
		secret.Headers = encodeHeaders(*ev.Headers)
	}
	var err error
	if ev.ProxyVariables != nil {
		u.HasProxyVariables = true
		variables := &recordpb.Secret{Network: networkFields.Optional(ev.ProxyVariables)}
		if u.SealedProxyVariables, err = sealSecret(variables, id, sealer); err != nil {
			return nil, err
		}
	}
	if u.Sealed, err = sealSecret(secret, id, sealer); err != nil || !u.AppendHeaders {
		return u, err
	}
	u.SealedAppend, err = sealSecret(&recordpb.Secret{Headers: encodeHeaders(ev.AppendHeaders)}, id, sealer)
	return u, err
}

// DecodeCommand is the inverse of EncodeCommand.
func DecodeCommand(c *clusterpb.CommandCall, sealer Sealer) (transfer.Event, error) {
	switch cmd := c.GetCommand().(type) {
	case *clusterpb.CommandCall_Start:
		return transfer.Start{}, nil
	case *clusterpb.CommandCall_Supply:
		return transfer.Supply{Source: decodeURL(cmd.Supply.GetSource()), Pin: pinFields.Value(cmd.Supply.GetPin())}, nil
	case *clusterpb.CommandCall_Pause:
		return transfer.Pause{Unattended: cmd.Pause.GetUnattended()}, nil
	case *clusterpb.CommandCall_Resume:
		return transfer.Resume{}, nil
	case *clusterpb.CommandCall_Acknowledge:
		return transfer.Acknowledge{}, nil
	case *clusterpb.CommandCall_Delete:
		return transfer.Purge{}, nil
	case *clusterpb.CommandCall_Retry:
		return transfer.Retry{KeepOrder: cmd.Retry.GetKeepOrder()}, nil
	case *clusterpb.CommandCall_Cancel:
		cancel := cmd.Cancel
		return transfer.Cancel{By: cancel.GetBy(), ByUser: cancel.GetByUser(), Reason: cancel.GetReason(), IfStalled: cancel.GetIfStalled()}, nil
	case *clusterpb.CommandCall_Update:
		return updateEvent(c.GetId(), cmd.Update, sealer)
	}
	return nil, errors.New("command is not supported by this version")
}

func updateEvent(id string, u *clusterpb.Update, sealer Sealer) (transfer.Event, error) {
	secret, err := openSecret(u.GetSealed(), id, sealer)
	if err != nil {
		return nil, err
	}
	ev := transfer.Update{
		Priority:        (*request.Priority)(u.Priority),
		Cost:            (*request.CostPolicy)(u.Cost),
		RateLimit:       u.RateLimit,
		RateSchedule:    u.GetRateSchedule(),
		Group:           u.Group,
		CompletionGroup: u.CompletionGroup,
		WhileAttached:   u.WhileAttached,
		NameLater:       u.GetNameLater(),
		RemoveHeaders:   u.GetRemoveHeaders(),
	}
	if u.RetryForMs != nil {
		ev.RetryFor = new(time.Duration(u.GetRetryForMs()) * time.Millisecond)
	}
	if u.GetStartTime() != nil {
		ev.Start = new(u.GetStartTime().AsTime())
	}
	if u.GetHasSource() {
		ev.Source = &secret.Source
	}
	if u.GetHasNetwork() {
		ev.Network = new(networkFields.Value(secret.GetNetwork()))
	}
	if u.GetHasProxyVariables() {
		variables, err := openSecret(u.GetSealedProxyVariables(), id, sealer)
		if err != nil {
			return nil, err
		}
		ev.ProxyVariables = new(networkFields.Value(variables.GetNetwork()))
	}
	headers := decodeHeaders(secret.GetHeaders())
	switch {
	case u.GetHasHeaders():
		ev.Headers = &headers
	case u.GetSetHeaders():
		ev.SetHeaders = headers
	}
	if u.GetAppendHeaders() {
		more, err := openSecret(u.GetSealedAppend(), id, sealer)
		if err != nil {
			return nil, err
		}
		ev.AppendHeaders = decodeHeaders(more.GetHeaders())
	}
	return ev, nil
}

// EncodeView encodes the user-visible part of a transfer. Some upload fields remain encrypted. If answer is set, they
// include the server's response.
func EncodeView(s *View, sealer Sealer, answer bool) *clusterpb.Snapshot {
	state := s.State
	ranges := state.Gen.Ledger.Ranges()
	state.Gen.Ledger = parts.Ledger{}
	state.Gen.Hashed = nil
	out := &clusterpb.Snapshot{
		Transfer: &recordpb.Transfer{},
		Source:   encodeURL(redactedURL(state.Spec.Source.URL())),
		Node:     s.Node,
		Epoch:    s.Epoch,
		Sequence: s.Sequence,
		Etag:     s.ETag,
		InFlight: s.InFlight,
		OnWire:   s.OnWire,
	}
	if url := state.Spec.Resolver.URL; url != "" {
		out.Resolver = place.RedactWebhook(url)
	}
	if hook := state.Spec.Webhook; hook != nil {
		out.Webhook = place.RedactWebhook(hook.URL)
	}
	encodeState(out.Transfer, &state)
	if state.Spec.Direction == request.Upload {
		// If encryption fails, the upload is shown without its encrypted fields.
		out.Transfer.Sealed, _ = sealSecret(redactedSecret(&state, answer), state.Spec.ID, sealer)
	}
	for _, m := range state.Spec.Mirrors {
		out.Mirrors = append(out.Mirrors, place.RedactURL(m.URL()))
	}
	for _, r := range ranges {
		out.Ranges = append(out.Ranges, &clusterpb.Range{Offset: r.Offset, Length: r.Length})
	}
	return out
}

// DecodeView is the approximate inverse of EncodeView. Each stored byte range is decoded as a single part.
func DecodeView(w *clusterpb.Snapshot, sealer Sealer) *View {
	secret := &recordpb.Secret{}
	if sealed := w.GetTransfer().GetSealed(); len(sealed) > 0 {
		if opened, err := openSecret(sealed, w.GetTransfer().GetId(), sealer); err == nil {
			secret = opened
		}
	}
	secret.Source = w.GetSource()
	secret.Mirrors = w.GetMirrors()
	secret.ResolverUrl = w.GetResolver()
	if url := w.GetWebhook(); url != "" {
		secret.Webhook = &recordpb.TaskSpec{Url: url}
	}
	out := &View{
		Node:     w.GetNode(),
		Epoch:    w.GetEpoch(),
		Sequence: w.GetSequence(),
		ETag:     w.GetEtag(),
		InFlight: w.GetInFlight(),
		OnWire:   w.GetOnWire(),
	}
	decodeStateInto(&out.State, w.GetTransfer(), secret)
	for i, r := range w.GetRanges() {
		out.State.Gen.Ledger.Add(parts.Part{Number: i + 1, Offset: r.GetOffset(), Size: r.GetLength()})
	}
	return out
}
