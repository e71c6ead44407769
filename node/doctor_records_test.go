package node

import (
	"errors"
	"testing"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/node/config"
	"godwit/node/secret"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/storagetest"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
)

func TestDoctorFailsOnlyForRecordsThatStopWork(t *testing.T) {
	marshal := func(m proto.Message) []byte {
		body, _ := proto.Marshal(m)
		return body
	}
	index := pages.TableProto(plan.Table{{Name: "lost", Pages: 1}})
	sync := marshal(&recordpb.Sync{Id: "s", Index: index})
	envelope := &recordpb.Envelope{Format: 1, Epoch: 1, Owner: &recordpb.Owner{Node: "n1"}, Body: sync, Checksum: xxhash.Sum64(sync)}
	for name, tc := range map[string]struct {
		cluster []byte
		safe    bool
	}{
		"damaged cluster record":          {[]byte{0xff}, false},
		"interrupted import":              {marshal(&recordpb.Cluster{Id: "c", Restoring: true}), false},
		"import, which restores no index": {marshal(&recordpb.Cluster{Id: "c"}), true},
	} {
		records := storagetest.NewMemory()
		sealer, err := secret.NewSealer(make([]byte, secret.KeySize))
		_, clusterErr := records.Create(t.Context(), record.ClusterKey, tc.cluster)
		_, syncErr := records.Create(t.Context(), record.Address{Kind: record.KindSync, ID: "s"}.Key(), marshal(envelope))
		if err := errors.Join(err, clusterErr, syncErr); err != nil {
			t.Fatal(err)
		}
		d := &doctor{ctx: t.Context()}
		d.records(config.StateStore{Dir: t.TempDir()}, records, sealer)
		if found := d.report.Findings; d.report.Safe() != tc.safe || len(found) != 1 || found[0].Severity == SeverityOK {
			t.Errorf("%s: doctor finds %+v, safe: %t; want one finding that is not ok, safe: %t", name, found, d.report.Safe(), tc.safe)
		}
	}
}
