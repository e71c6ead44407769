package record

import (
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/storagetest"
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
	store := storagetest.NewMemory()
	storedCluster(t, store)
	at := Address{KindSync, "a"}
	if _, err := store.Create(t.Context(), at.Key(), enclosed(t, FormatSyncs)); err != nil {
		t.Fatal(err)
	}
	w := &Store{Records: store, Formats: NewFormats(store, func() {})}
	if _, err := w.ReadEntity(t.Context(), at); err != nil {
		t.Fatal(err)
	}
	if cluster, _ := storedCluster(t, store); cluster.GetFormat() != FormatSyncs {
		t.Errorf("the cluster has format %d", cluster.GetFormat())
	}
}

func FuzzFormatNeeded(f *testing.F) {
	f.Add(enclosed(f, FormatSyncs))
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, key := range []string{TransferKey("a"), TeamsKey} {
			if format := FormatNeeded(key, body); format > NewestFormat {
				t.Errorf("%s needs format %d", key, format)
			}
		}
	})
}
