package record

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/transfer/completion"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
	"godwit/transfer/warm"
)

func enclosed(t testing.TB, format uint32) []byte {
	body, _, err := NewTransfer("a").enclose(&recordpb.Transfer{Id: "a"}, format, &recordpb.Owner{Node: "n1"}, 1)
	if err != nil {
		t.Fatal(err)
	}
	return body
}

// storedCluster returns the cluster record, and creates it if necessary.
func storedCluster(t *testing.T, store storage.RecordStore) (*recordpb.Cluster, storage.Version) {
	t.Helper()
	if _, err := CheckCluster(t.Context(), store); err != nil {
		t.Fatal(err)
	}
	rec, err := store.Get(t.Context(), ClusterKey)
	cluster := &recordpb.Cluster{}
	if err != nil || proto.Unmarshal(rec.Body, cluster) != nil {
		t.Fatal("the cluster record is not readable", err)
	}
	return cluster, rec.Version
}

func TestFormatOfTheClusterCoversAllRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := storagetest.NewMemory()
		storedCluster(t, store)
		changes := 0
		formats := NewFormats(store, func() { changes++ })
		create := func(format, want uint32) {
			t.Helper()
			err := formats.cover(t.Context(), TransferKey("a"), enclosed(t, format), true)
			if cluster, _ := storedCluster(t, store); err != nil || cluster.GetFormat() != want || formats.Known() != want {
				t.Errorf("after format %d the cluster has %d, known as %d, want %d: %v", format, cluster.GetFormat(), formats.Known(), want, err)
			}
		}
		create(OldestFormat, 0)
		create(NewestFormat+1, 0) // a damaged record must not lock out all versions
		create(FormatSyncs, FormatSyncs)
		create(NewestFormat, NewestFormat)
		create(FormatSyncs, NewestFormat)
		if changes != 2 {
			t.Errorf("%d changes were reported", changes)
		}

		cluster, version := storedCluster(t, store)
		if err := SetClusterFormat(t.Context(), store, cluster, version, 0); err != nil {
			t.Fatal(err)
		}
		time.Sleep(formatMaxAge)
		create(FormatSyncs, FormatSyncs)
	})
}

// The third release has written syncs without a format in the cluster record.
func TestReadingARecordRaisesTheFormat(t *testing.T) {
	if got := formatAfterReading(t, Address{KindSync, "a"}, enclosed(t, FormatSyncs)); got != FormatSyncs {
		t.Errorf("the cluster has format %d", got)
	}
}

// formatAfterReading returns the format of a new cluster in which a node has read one record.
func formatAfterReading(t *testing.T, at Address, raw []byte) uint32 {
	t.Helper()
	store := storagetest.NewMemory()
	storedCluster(t, store)
	if _, err := store.Create(t.Context(), at.Key(), raw); err != nil {
		t.Fatal(err)
	}
	w := &Store{Records: store, Formats: NewFormats(store, func() {})}
	if _, err := w.ReadEntity(t.Context(), at); err != nil {
		t.Fatal(err)
	}
	cluster, _ := storedCluster(t, store)
	return cluster.GetFormat()
}

func TestSealedTemplatesRaiseTheFormat(t *testing.T) {
	for _, c := range []struct {
		template request.Spec
		want     uint32
	}{
		{request.Spec{Source: place.EndAt("https://h/{name}")}, 0},
		{request.Spec{Direction: request.Upload, Source: place.EndAt("{destination}"), Destination: place.EndAt("https://h/{name}")}, 0},
		{request.Spec{Source: place.EndAt("webdav://h/f")}, 4},
		{request.Spec{NoMetadata: true}, 5},
	} {
		submit := task.Spec{Kind: task.Submit, Template: &c.template}
		group := completion.Spec{ID: "a", Task: &submit}
		open := &recordpb.CompletionGroup{SealedMembers: true}
		done := &recordpb.CompletionGroup{}
		delivery := &recordpb.Task{}
		downloads, downloadsErr := SealWarmSet(&warm.State{Spec: warm.Spec{Download: c.template}}, &recordpb.WarmState{}, testSealer{})
		submits, submitsErr := SealWarmSet(&warm.State{Spec: warm.Spec{Group: group}}, &recordpb.WarmState{}, testSealer{})
		if err := errors.Join(downloadsErr, submitsErr,
			EncodeCompletion(open, &completion.State{Spec: group, Phase: completion.PhaseOpen}, testSealer{}),
			EncodeCompletion(done, &completion.State{Spec: group, Phase: completion.PhaseDone}, testSealer{}),
			EncodeTask(delivery, &task.State{ID: "a", Spec: submit}, testSealer{}),
		); err != nil {
			t.Fatal(err)
		}
		for at, body := range map[Address]proto.Message{
			{KindCompletion, "open"}: open,
			{KindCompletion, "done"}: done,
			{KindTask, "a"}:          delivery,
			{KindWarm, "downloads"}:  downloads,
			{KindWarm, "submits"}:    submits,
		} {
			r := &Entity{stored: stored{Key: at.Key(), Envelope: &recordpb.Envelope{}}}
			raw, _, err := r.Encode(body, &recordpb.Owner{Node: "n1"})
			if err != nil {
				t.Fatal(err)
			}
			if got := formatAfterReading(t, at, raw); got != c.want {
				t.Errorf("%s from %q: the cluster has format %d, want %d", at.Key(), c.template.Source.URL(), got, c.want)
			}
		}
	}
}

func FuzzFormatNeeded(f *testing.F) {
	f.Add(enclosed(f, FormatSyncs))
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, key := range []string{TransferKey("a"), TeamsKey, WarmPrefix + "a"} {
			if format := FormatNeeded(key, body); format > NewestFormat {
				t.Errorf("%s needs format %d", key, format)
			}
		}
	})
}
