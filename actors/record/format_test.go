package record

import (
	"testing"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

// Readers of formats 1 and 2 cannot compute a SHA-384.
func TestFormatOfDeclaredChecksums(t *testing.T) {
	for declared, want := range map[string]uint32{"": 1, "sha512:00": 1, "sha384:00": 3} {
		if got := formatOf(&recordpb.Transfer{Spec: &recordpb.Spec{DeclaredChecksum: declared}}); got != want {
			t.Errorf("%q: format %d, want %d", declared, got, want)
		}
	}
}

// Readers of format 3 would run a transfer without its rate schedule.
func TestFormatOfRateSchedule(t *testing.T) {
	if got := formatOf(&recordpb.Transfer{Spec: &recordpb.Spec{LimitRateSchedule: "08:00,1M"}}); got != 4 {
		t.Errorf("format %d", got)
	}
}

// Readers of format 4 would ignore these options, and send a password as Basic or replace a newer file.
func TestFormatOfIgnorableOptions(t *testing.T) {
	owner := &recordpb.Owner{Node: "n1"}
	digest := place.End{Network: place.Network{DigestOnly: true}}
	for name, c := range map[string]struct {
		spec           plan.Spec
		transfer, sync uint32
	}{
		"none":        {plan.Spec{}, 1, 4},
		"update":      {plan.Spec{Options: plan.Options{Update: true}}, 1, 5},
		"feed":        {plan.Spec{Options: plan.Options{Outbox: true, KeepRuns: 1}}, 1, 11},
		"folder":      {plan.Spec{Filter: filter.Filter{Files: []string{"a/"}}}, 1, 5},
		"no metadata": {plan.Spec{Template: request.Spec{NoMetadata: true}}, 5, 5},
		"azure":       {plan.Spec{Options: plan.Options{Update: true}, Template: request.Spec{Source: place.EndAt("az://c/")}}, 7, 7},
		"digest":      {plan.Spec{Template: request.Spec{Source: digest}}, 5, 5},
		"name later":  {plan.Spec{Template: request.Spec{NameLater: true}}, 12, 12},
		"follow all":  {plan.Spec{Links: plan.LinksFollowAll, Options: plan.Options{Outbox: true}}, 1, 13},
		"follow":      {plan.Spec{Links: plan.LinksFollow, Template: request.Spec{Source: place.EndAt("ftp://h/")}}, 1, 13},
		"perms":       {plan.Spec{Perms: true, Template: request.Spec{Source: place.EndAt("sftp://h/")}}, 1, 13},
	} {
		_, env, err := NewTransfer("a").Encode(&transfer.State{Spec: c.spec.Template}, owner, 1, testSealer{})
		if err != nil || env.GetFormat() != c.transfer {
			t.Errorf("%s: the transfer has format %d, %v", name, env.GetFormat(), err)
		}
		asked := transfer.State{Spec: c.spec.Template}
		asked.Spec.ID = "a"
		sent, _ := EncodeNew(&asked, testSealer{})
		secret, _ := testSealer{}.Open(TransferKey("a"), sent.GetSealed())
		_, err = DecodeNew(sent, testSealer{})
		if readable := proto.Unmarshal(secret, &recordpb.Secret{}) == nil; err != nil || readable != (c.transfer < 5) {
			t.Errorf("%s: the request is readable for older versions: %v, %v", name, readable, err)
		}
		for _, body := range []proto.Message{
			EncodeSync(&syncs.State{Spec: c.spec}, syncs.Sealed{}),
			EncodeSync(&syncs.State{Preview: &syncs.Preview{Spec: c.spec}}, syncs.Sealed{}),
			&recordpb.Batch{MinFormat: SyncFormat(&c.spec)},
		} {
			r := &Entity{stored: stored{Key: Address{KindSync, namespace.Qualify("ml", "a")}.Key(), Envelope: &recordpb.Envelope{}}}
			if _, env, err := r.Encode(body, owner); err != nil || env.GetFormat() != c.sync {
				t.Errorf("%s: %T has format %d, %v", name, body, env.GetFormat(), err)
			}
		}
		sealed, _ := SealSync(&c.spec, "key", testSealer{})
		plain, _ := testSealer{}.Open("key", sealed)
		if readable := proto.Unmarshal(plain, &recordpb.SyncSpec{}) == nil; readable != (c.sync == 4) {
			t.Errorf("%s: readable for older versions: %v", name, readable)
		}
		opened, err := OpenSync(sealed, "key", testSealer{})
		if err != nil || opened.Options != c.spec.Options || SyncFormat(opened) != SyncFormat(&c.spec) {
			t.Errorf("%s: opened as %+v, %v", name, opened, err)
		}
	}
}

// Readers of format 3 would fail a transfer with a scheme that they do not know.
func TestFormatOfSchemes(t *testing.T) {
	for _, c := range []struct {
		spec request.Spec
		want uint32
	}{
		{request.Spec{Source: place.EndAt("https://h/f"), Destination: place.EndAt("file:///f")}, 1},
		{request.Spec{Source: place.EndAt("webdav://h/f"), Destination: place.EndAt("file:///f")}, 4},
		{request.Spec{Direction: request.Upload, Source: place.EndAt("file:///f"), Destination: place.EndAt("webdavs://h/f")}, 4},
	} {
		_, env, err := NewTransfer("a").Encode(&transfer.State{Spec: c.spec}, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
		if err != nil || env.GetFormat() != c.want {
			t.Errorf("%s to %s: format %d, %v", c.spec.Source.URL(), c.spec.Destination.URL(), env.GetFormat(), err)
		}
	}
}

// Readers of format 3 would run the records of a namespace with the rights of the node.
func TestFormatOfNamespaces(t *testing.T) {
	owner := &recordpb.Owner{Node: "n1"}
	for id, want := range map[string]uint32{"a": 1, namespace.Qualify("ml", "a"): 4} {
		_, env, err := NewTransfer(id).Encode(&transfer.State{Spec: request.Spec{ID: id}}, owner, 1, testSealer{})
		if err != nil || env.GetFormat() != want {
			t.Errorf("transfer %s: format %d, %v", id, env.GetFormat(), err)
		}
		task := &Entity{stored: stored{Key: Address{KindTask, id}.Key(), Envelope: &recordpb.Envelope{}}}
		if _, env, err = task.Encode(&recordpb.Task{Id: id}, owner); err != nil || env.GetFormat() != want {
			t.Errorf("task %s: format %d, %v", id, env.GetFormat(), err)
		}
		set, err := SealWarmSet(&warm.State{Spec: warm.Spec{Name: id}}, &recordpb.WarmState{}, testSealer{})
		plain, openErr := testSealer{}.Open(WarmPrefix+id, set.GetSealed())
		if readable := proto.Unmarshal(plain, &recordpb.WarmState{}) == nil; err != nil || openErr != nil || readable != (want == 1) {
			t.Errorf("warm set %s: readable for older versions: %v, %v, %v", id, readable, err, openErr)
		}
	}
}
