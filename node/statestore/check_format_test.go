package statestore

import (
	"testing"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
)

func TestRepairLowersTheFormat(t *testing.T) {
	for name, tt := range map[string]struct {
		repair, damaged bool
		want            uint32
	}{
		"only a check":     {false, false, record.NewestFormat},
		"a repair":         {true, false, record.FormatSyncs},
		"a damaged record": {true, true, record.NewestFormat},
	} {
		w := newTestStore(t)
		rec, cluster, err := readCluster(t.Context(), w.records)
		if err == nil {
			err = record.SetClusterFormat(t.Context(), w.records, cluster, rec.Version, record.NewestFormat)
		}
		if err != nil {
			t.Fatal(err)
		}
		env := envelope(marshal(t, &recordpb.Task{Id: "k1"}))
		env.Format = record.FormatSyncs
		w.raw(recordKey(kindTask, "k1"), marshal(t, env))
		if tt.damaged {
			w.raw(recordKey(kindTask, "k2"), []byte{0xff})
		}
		report := check(t, CheckConfig{Records: w.records, Repair: tt.repair})
		if keys := report.Formats[record.FormatSyncs]; len(keys) != 1 || DescribeKey(keys[0]) != "task k1" {
			t.Errorf("%s: the records by format are %v, want the task k1 for format %d", name, report.Formats, record.FormatSyncs)
		}
		if _, cluster, err = readCluster(t.Context(), w.records); err != nil || cluster.GetFormat() != tt.want {
			t.Errorf("%s: format %d, want %d; %v", name, cluster.GetFormat(), tt.want, err)
		}
	}
}
