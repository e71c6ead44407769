package ownership

import (
	"crypto/rand"
	"fmt"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
)

// Key is the store key of the ownership table.
const Key = "owners"

// encode encodes an ownership table as a record, including a random ID that makes each write unique. It preserves any
// unknown fields that a newer version wrote to the previous record, last.
func encode(t Table, last *recordpb.Owners) ([]byte, *recordpb.Owners, error) {
	rec := &recordpb.Owners{WriteId: make([]byte, 16)}
	_, _ = rand.Read(rec.WriteId) // never fails, see crypto/rand
	rec.ProtoReflect().SetUnknown(last.ProtoReflect().GetUnknown())
	known := map[Owner]uint32{Nobody: 0}
	position := func(o Owner) uint32 {
		at, ok := known[o]
		if !ok {
			rec.Nodes = append(rec.Nodes, o.Record())
			at = uint32(len(rec.Nodes))
			known[o] = at
		}
		return at
	}
	for n, row := range t {
		rec.Owner = append(rec.Owner, position(row.Owner))
		rec.Next = append(rec.Next, position(row.Next))
		if row.Lent {
			rec.Lent = append(rec.Lent, uint32(n))
		}
	}
	body, err := proto.Marshal(rec)
	if err != nil {
		return nil, nil, fmt.Errorf("encode record %s: %w", Key, err)
	}
	return body, rec, nil
}

// decode parses a table record with the given number of shards.
func decode(body []byte, shards int) (Table, *recordpb.Owners, error) {
	rec := &recordpb.Owners{}
	if err := proto.Unmarshal(body, rec); err != nil {
		return nil, nil, fmt.Errorf("cannot decode record %q: %w", Key, err)
	}
	if len(rec.GetOwner()) != shards || len(rec.GetNext()) != shards {
		return nil, nil, fmt.Errorf("record %q has %d and %d rows, expected %d", Key, len(rec.GetOwner()), len(rec.GetNext()), shards)
	}
	owners := []Owner{Nobody}
	for _, o := range rec.GetNodes() {
		owners = append(owners, Owner{o.GetNode(), o.GetIncarnation()})
	}
	t := make(Table, shards)
	for n := range t {
		owner := int(rec.GetOwner()[n])
		next := int(rec.GetNext()[n])
		if owner >= len(owners) || next >= len(owners) {
			return nil, nil, fmt.Errorf("record %q refers to an unknown node", Key)
		}
		t[n] = Row{Owner: owners[owner], Next: owners[next]}
	}
	for _, n := range rec.GetLent() {
		if int(n) < shards {
			t[n].Lent = true
		}
	}
	return t, rec, nil
}
