package record

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
	"godwit/transfer/warm"
)

func TestEveryRecordHasTheCurrentFormat(t *testing.T) {
	owner := &recordpb.Owner{Node: "n1"}
	if _, env, err := NewTransfer("a").Encode(&transfer.State{}, owner, 1, testSealer{}); err != nil || env.GetFormat() != Format {
		t.Errorf("transfer: format %d, %v", env.GetFormat(), err)
	}
	for _, kind := range []Kind{KindCompletion, KindGroup, KindTask, KindSync, KindBatch} {
		r := &Entity{stored: stored{Key: Address{kind, "a"}.Key(), Envelope: &recordpb.Envelope{Format: 1}}}
		if _, env, err := r.Encode(NewBody(kind), owner); err != nil || env.GetFormat() != Format {
			t.Errorf("%s: format %d, %v", kind.Noun(), env.GetFormat(), err)
		}
	}
}

func TestFormatOfTheStore(t *testing.T) {
	for _, tc := range []struct {
		stored, want uint32
		refused      bool
	}{
		{0, Format, false},
		{Format - 1, Format, false},
		{Format, Format, false},
		{NewestFormat, NewestFormat, false},
		{NewestFormat + 1, NewestFormat + 1, true},
	} {
		store := storagetest.NewMemory()
		cluster := &recordpb.Cluster{Id: "c1", Shards: Shards, Format: tc.stored}
		body, _ := proto.Marshal(cluster)
		if _, err := store.Create(t.Context(), ClusterKey, body); err != nil {
			t.Fatal(err)
		}
		if err := CheckFormat(cluster); errcode.Has(err, errcode.NodeOutdated) != tc.refused {
			t.Errorf("format %d: CheckFormat = %v, want a refusal: %t", tc.stored, err, tc.refused)
		}
		if err := RaiseFormat(t.Context(), store); err != nil {
			t.Fatal(err)
		}
		if got := formatOf(t, store); got != tc.want {
			t.Errorf("a store of format %d has format %d after it was raised, want %d", tc.stored, got, tc.want)
		}
	}
	if got := formatOf(t, storagetest.NewMemory()); got != Format {
		t.Errorf("a new store has format %d, want %d", got, Format)
	}
}

func formatOf(t *testing.T, store storage.RecordStore) uint32 {
	t.Helper()
	cluster, err := CheckCluster(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	return cluster.GetFormat()
}

func TestRecordsAreUpgradedWhenDecoded(t *testing.T) {
	stored := NewTransfer("a")
	if _, _, err := stored.Encode(&transfer.State{Phase: transfer.PhaseQueued, Outages: 1}, &recordpb.Owner{}, 1, testSealer{}); err != nil {
		t.Fatal(err)
	}
	if !stored.State().Delayed || !stored.View().State.Delayed {
		t.Error("a transfer with an outage has not waited")
	}

	sealed, _ := SealSync(&plan.Spec{Name: "s"}, Address{KindSync, "s"}.Key(), testSealer{})
	sync, err := DecodeSync(&recordpb.Sync{Id: "s", Sealed: sealed, Queued: true}, testSealer{})
	if err != nil || sync.QueuedRun != 1 {
		t.Errorf("the sync is %+v, %v; want the queued run 1", sync, err)
	}

	running := &warm.State{Spec: warm.Spec{Name: "w", Every: time.Hour}, Running: true, Started: time.Unix(1e9, 0)}
	body, _ := SealWarmSet(running, &recordpb.WarmState{}, testSealer{})
	if set, err := OpenWarmSet(body, "w", &recordpb.WarmState{}, testSealer{}); err != nil || set.Next.IsZero() {
		t.Errorf("the warm set's next run is at %v, %v", set.Next, err)
	}
}

func TestSealedSettingsMayStartWithZeros(t *testing.T) {
	template := request.Spec{NoMetadata: true}
	for _, zeros := range []string{"", "\x00", "\x00\x00"} {
		seal := func(key string, m proto.Message) []byte {
			plain, _ := proto.MarshalOptions{}.MarshalAppend([]byte(zeros), m)
			sealed, _ := testSealer{}.Seal(key, plain)
			return sealed
		}
		sync, err := OpenSync(seal("key", encodeSyncSpec(&plan.Spec{Template: template})), "key", testSealer{})
		if err != nil || !sync.Template.NoMetadata {
			t.Errorf("%q: sync %+v, %v", zeros, sync, err)
		}
		submit, err := OpenTask(seal("key", encodeTaskSpec(&task.Spec{Template: &template})), "key", testSealer{})
		if err != nil || !submit.Template.NoMetadata {
			t.Errorf("%q: task %+v, %v", zeros, submit, err)
		}
		body := &recordpb.WarmSet{Sealed: seal(WarmPrefix+"w", &recordpb.WarmState{Download: encodeSpec(nil, &template)})}
		set, err := OpenWarmSet(body, "w", &recordpb.WarmState{}, testSealer{})
		if err != nil || !set.Spec.Download.NoMetadata {
			t.Errorf("%q: warm set %+v, %v", zeros, set, err)
		}
		sent := &recordpb.Transfer{Id: "a", Sealed: seal(TransferKey("a"), &recordpb.Secret{Source: "https://h/f"})}
		created, err := DecodeNew(sent, testSealer{})
		if err != nil || created.Spec.Source.URL() != "https://h/f" {
			t.Errorf("%q: transfer from %q, %v", zeros, created.Spec.Source.URL(), err)
		}
	}
}

// A warm set has no envelope whose format would stop a reader.
func TestWarmSetIsUnreadableForTheFirstReleases(t *testing.T) {
	set, err := SealWarmSet(&warm.State{Spec: warm.Spec{Name: "w"}}, &recordpb.WarmState{}, testSealer{})
	if err != nil {
		t.Fatal(err)
	}
	plain, _ := testSealer{}.Open(WarmPrefix+"w", set.GetSealed())
	for skipped := range 2 { // 0.3.0 skips one zero byte
		if proto.Unmarshal(plain[skipped:], &recordpb.WarmState{}) == nil {
			t.Errorf("the settings can be decoded after %d bytes", skipped)
		}
	}
}
