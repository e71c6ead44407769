package systemtest

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// rewrite changes a stored record behind the node's back.
func (b *Bubble) rewrite(id string, change func(body []byte) []byte) {
	b.Helper()
	key := record.TransferKey(id)
	rec, err := b.Records.Get(b.Context(), key)
	if err != nil {
		b.Fatal(err)
	}
	if _, err := b.Records.CompareAndSwap(b.Context(), key, change(rec.Body), rec.Version); err != nil {
		b.Fatal(err)
	}
}

// envelope decodes, changes and encodes an envelope, with the right checksum.
func envelope(change func(env *recordpb.Envelope, body *recordpb.Transfer)) func([]byte) []byte {
	return func(raw []byte) []byte {
		var env recordpb.Envelope
		var body recordpb.Transfer
		if err := proto.Unmarshal(raw, &env); err != nil {
			panic(err)
		}
		if err := proto.Unmarshal(env.Body, &body); err != nil {
			panic(err)
		}
		change(&env, &body)
		env.Body = marshal(&body)
		env.Checksum = xxhash.Sum64(env.Body)
		return marshal(&env)
	}
}

func marshal(m proto.Message) []byte {
	out, err := proto.Marshal(m)
	if err != nil {
		panic(err)
	}
	return out
}

// TestBadRecordsConcernNobodyElse damages one record in several ways: the node starts, shows the
// transfer as failed, and runs the others.
func TestBadRecordsConcernNobodyElse(t *testing.T) {
	t.Parallel()
	cases := map[string]func([]byte) []byte{
		"garbage":   func([]byte) []byte { return []byte("not a record at all") },
		"empty":     func([]byte) []byte { return nil },
		"truncated": func(raw []byte) []byte { return raw[:len(raw)/2] },
		"flipped":   func(raw []byte) []byte { raw[len(raw)-3] ^= 0x40; return raw },
		"format":    envelope(func(env *recordpb.Envelope, _ *recordpb.Transfer) { env.Format = 99 }),
		"format 0":  envelope(func(env *recordpb.Envelope, _ *recordpb.Transfer) { env.Format = 0 }),
		"epoch 0":   envelope(func(env *recordpb.Envelope, _ *recordpb.Transfer) { env.Epoch = 0 }),
		"no owner":  envelope(func(env *recordpb.Envelope, _ *recordpb.Transfer) { env.Owner = nil }),
		"wrong id":  envelope(func(_ *recordpb.Envelope, body *recordpb.Transfer) { body.Id = "other" }),
	}
	for name, damage := range cases {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 3, func(b *Bubble) {
				sys := b.Node()
				b.Create(sys, b.Spec("bad"), false)
				b.Create(sys, b.Spec("good"), false)
				sys.Abandon()
				b.rewrite("bad", damage)
				before, _ := b.Records.Get(b.Context(), record.TransferKey("bad"))

				sys = b.Node()
				view := b.Want(sys, "bad", transfer.PhaseFailed)
				if view.State.Err.Code != errcode.Quarantined {
					b.Errorf("shown as %v, want %s", view.State.Err, errcode.Quarantined)
				}
				if strings.Contains(view.State.Err.Error(), "origin.example") {
					b.Errorf("the error tells of the record: %v", view.State.Err)
				}
				for _, ev := range []transfer.Event{transfer.Start{}, transfer.Cancel{}, transfer.Retry{}} {
					_, err := sys.Command(b.Context(), "bad", ev, "")
					b.Code(err, errcode.Quarantined)
				}
				b.Command(sys, "good", transfer.Start{})
				b.Completed(sys, "good")
				page, err := sys.List(b.Context(), actors.Query{Limit: 10})
				if err != nil || len(page.Transfers) != 2 {
					b.Errorf("%d transfers are listed (%v), want 2", len(page.Transfers), err)
				}
				after, _ := b.Records.Get(b.Context(), record.TransferKey("bad"))
				if !bytes.Equal(before.Body, after.Body) {
					b.Error("the damaged record was written")
				}
			})
		})
	}
}

// TestRecordOfAnotherNode checks that a node does not touch a transfer that another node owns until
// the owner has released it.
func TestRecordOfAnotherNode(t *testing.T) {
	t.Parallel()
	InBubble(t, 3, func(b *Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("theirs"), true)
		b.Create(sys, b.Spec("ours"), false)
		b.Completed(sys, "theirs")
		sys.Abandon()
		foreign := func(released bool) func([]byte) []byte {
			return envelope(func(env *recordpb.Envelope, body *recordpb.Transfer) {
				env.Owner = &recordpb.Owner{Node: "n2", Incarnation: "x", Released: released}
				body.Phase = string(transfer.PhaseQueued)
			})
		}
		b.rewrite("theirs", foreign(false))
		before, _ := b.Records.Get(b.Context(), record.TransferKey("theirs"))
		b.keepLease("n2", "x")

		sys = b.Node()
		Settle(time.Minute)
		if view := b.Want(sys, "theirs", transfer.PhaseQueued); view.Node != "n2" {
			b.Errorf("shown as owned by %s, want n2", view.Node)
		}
		_, err := sys.Command(b.Context(), "theirs", transfer.Cancel{}, "")
		b.Code(err, errcode.NotOwner)
		b.Want(sys, "theirs", transfer.PhaseQueued)
		b.Command(sys, "ours", transfer.Start{})
		after, _ := b.Records.Get(b.Context(), record.TransferKey("theirs"))
		if after.Version != before.Version {
			b.Error("a record of another node was written")
		}
		sys.Abandon()

		b.rewrite("theirs", foreign(true))
		sys = b.Node()
		view := b.Await(sys, "theirs")
		if view.Epoch != 2 || view.Node != "n1" {
			b.Errorf("claimed by %s in epoch %d, want n1 in epoch 2", view.Node, view.Epoch)
		}
	})
}

// TestUnknownFieldsSurvive adds fields of a later version to a record's envelope and to each level
// of its body. After the transfer's whole lifecycle under this version, these fields are unchanged,
// byte for byte.
func TestUnknownFieldsSurvive(t *testing.T) {
	t.Parallel()
	InBubble(t, 3, func(b *Bubble) {
		sys := b.Node()
		b.Create(sys, b.Spec("a"), false)
		sys.Abandon()
		unknown := func(n int) []byte {
			out := protowire.AppendTag(nil, 1000, protowire.BytesType)
			return protowire.AppendBytes(out, fmt.Appendf(nil, "from a later version %d", n))
		}
		b.rewrite("a", envelope(func(env *recordpb.Envelope, body *recordpb.Transfer) {
			env.ProtoReflect().SetUnknown(unknown(1))
			body.ProtoReflect().SetUnknown(unknown(2))
			body.Spec.ProtoReflect().SetUnknown(unknown(3))
		}))
		sys = b.Node()
		b.Command(sys, "a", transfer.Start{})
		b.Completed(sys, "a")
		if err := sys.Stop(b.Context()); err != nil {
			b.Fatal(err)
		}
		rec, err := b.Records.Get(b.Context(), record.TransferKey("a"))
		if err != nil {
			b.Fatal(err)
		}
		envelope(func(env *recordpb.Envelope, body *recordpb.Transfer) {
			if body.Phase != string(transfer.PhaseCompleted) {
				b.Errorf("recorded as %s", body.Phase)
			}
			for i, m := range []proto.Message{env, body, body.Spec} {
				if got := m.ProtoReflect().GetUnknown(); !bytes.Equal(got, unknown(i+1)) {
					b.Errorf("unknown fields of %T are %q", m, got)
				}
			}
		})(rec.Body)
	})
}

// TestFencedByARecord lets another owner take a running transfer. The old owner stops and changes
// neither the record nor the object.
func TestFencedByARecord(t *testing.T) {
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		b.Create(sys, b.Spec("b", func(s *request.Spec) { s.Connections = 1 }), true)
		Settle(1500 * time.Millisecond)
		b.keepLease("n2", "x")
		b.rewrite("a", envelope(func(env *recordpb.Envelope, _ *recordpb.Transfer) {
			env.Owner = &recordpb.Owner{Node: "n2", Incarnation: "x"}
			env.Epoch++
		}))
		taken, _ := b.Records.Get(b.Context(), record.TransferKey("a"))
		uploads := b.Objects.Uploads()
		_, err := sys.Command(b.Context(), "a", transfer.Cancel{}, "")
		b.Code(err, errcode.NotOwner)
		b.Completed(sys, "b")
		Settle(time.Hour)
		if now, _ := b.Records.Get(b.Context(), record.TransferKey("a")); now.Version != taken.Version {
			b.Error("the record of the new owner was written")
		}
		for _, up := range b.Objects.Uploads() {
			uploads = slices.DeleteFunc(uploads, func(u string) bool { return u == up })
		}
		if len(uploads) > 1 || b.Objects.Result("/results/a") != nil {
			b.Errorf("the fenced owner removed or published: %v", uploads)
		}
		if b.Meter.Count("fenced") == 0 {
			b.Error("no fenced write was counted")
		}
		if view := b.Get(sys, "a"); view.Node != "n2" {
			b.Errorf("shown as owned by %s, want n2", view.Node)
		}
	})
}
