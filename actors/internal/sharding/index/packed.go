package index

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// A CLI command should not have to decode its entire transfer history to copy one file. In a data folder, each shard's
// summaries are therefore stored with a small outline, which is enough to validate and count them and to tell whether a
// request involves them. The command's index keeps the summaries compressed ("packed") until a request needs them.

// Packed holds a shard's compressed summaries, all of which are valid transfer summaries.
type Packed struct {
	outline *recordpb.EndedOutline
	data    []byte
}

// lengthSize is the size in bytes of the trailer at the end of a shard's stored summaries, which holds the length of
// their outline.
const lengthSize = 4

// appendOutline appends an outline to the compressed summaries in data. The outline is a small uncompressed index that
// lets a reader count the summaries and rule out matches without decoding them. It is omitted if any summary is not for
// a transfer.
func appendOutline(data []byte, summaries []Summary) ([]byte, error) {
	outline := &recordpb.EndedOutline{Format: summaryFormat}
	sets := map[common]*recordpb.EndedSet{}
	for _, s := range summaries {
		e := s.Entry
		if e == nil {
			return data, nil
		}
		outline.Records = append(outline.Records, xxhash.Sum64String(s.At.Key())^s.version)
		outline.Destinations = append(outline.Destinations, xxhash.Sum64String(e.Destination))
		c := common{Kind: e.Kind(), attention: e.common.Value().attention}
		if sets[c] == nil {
			sets[c] = newSet(c)
			outline.Sets = append(outline.Sets, sets[c])
		}
		set := sets[c]
		set.Count++
		for by := range Order(orders) {
			set.Least[by] = min(set.GetLeast()[by], e.Key(by))
			set.Greatest[by] = max(set.GetGreatest()[by], e.Key(by))
		}
	}
	out, err := proto.MarshalOptions{}.MarshalAppend(data, outline)
	return binary.LittleEndian.AppendUint32(out, uint32(len(out)-len(data))), err
}

// newSet returns an empty set.
func newSet(c common) *recordpb.EndedSet {
	return &recordpb.EndedSet{
		Status:    c.Status,
		Direction: string(c.Direction),
		Namespace: c.Namespace,
		Nested:    c.Nested,
		Attention: string(c.attention),
		Least:     slices.Repeat([]int64{math.MaxInt64}, orders),
		Greatest:  slices.Repeat([]int64{math.MinInt64}, orders),
	}
}

// packedContentsOf is like contentsOf, but leaves the summaries compressed and checks only their outline against the
// listing. It returns false if there is no usable outline or if any summary is out of date.
func packedContentsOf(listed []storage.Listed, data []byte) (c Contents, ok bool) {
	end := len(data) - lengthSize
	if end < 0 {
		return c, false
	}
	start := int64(end) - int64(binary.LittleEndian.Uint32(data[end:]))
	outline := &recordpb.EndedOutline{}
	isDamaged := func(s *recordpb.EndedSet) bool { return len(s.GetLeast()) != orders || len(s.GetGreatest()) != orders }
	if start < 0 || proto.Unmarshal(data[start:end], outline) != nil {
		return c, false
	}
	if outline.GetFormat() != summaryFormat || slices.ContainsFunc(outline.GetSets(), isDamaged) {
		return c, false
	}
	wanted := outline.GetRecords()
	for _, l := range listed {
		if len(wanted) > 0 && wanted[0] == xxhash.Sum64String(l.Key)^hashOf(l.Version) {
			wanted = wanted[1:]
		} else {
			c.Keys = append(c.Keys, l.Key)
		}
	}
	c.Packed = &Packed{outline: outline, data: data}
	return c, len(wanted) == 0
}

// firstEnd returns the earliest finish time among the transfers.
func (p *Packed) firstEnd() time.Time {
	first, _ := p.firstKey(&Query{Namespace: namespace.All, Order: ByEnd})
	return timeOf(first)
}

// firstKey returns the earliest sort key, in q's order, at which one of the compressed summaries could match q. A
// listing need not decompress them until it reaches that key. ok is false if none can match.
func (p *Packed) firstKey(q *Query) (key int64, ok bool) {
	for _, set := range p.outline.GetSets() {
		kind := Kind{set.GetStatus(), request.Direction(set.GetDirection()), set.GetNamespace(), set.GetNested()}
		mayBeMember := q.CompletionGroup == "" || kind.Nested
		if !kind.matches(q) || !q.wantsAttention(set.GetAttention()) || !mayBeMember {
			continue
		}
		first := set.GetLeast()[q.Order]
		if q.Descending {
			first = set.GetGreatest()[q.Order]
		}
		if !ok || q.Compare(Cursor{Key: first}, Cursor{Key: key}) < 0 {
			key = first
			ok = true
		}
	}
	return key, ok
}

// count adds the packed transfers to the counts returned by [Index.Counts].
func (p *Packed) count(ns string, transfers, attention map[string]int32) {
	for _, set := range p.outline.GetSets() {
		if ns != "" && ns != set.GetNamespace() {
			continue
		}
		transfers[set.GetStatus()] += set.GetCount()
		if set.GetAttention() != "" {
			attention[set.GetAttention()] += set.GetCount()
		}
	}
}

// unpacked returns a shard's entries, decompressing its summaries first if necessary.
func (x *Index) unpacked(shard int) *shardEntries {
	s := &x.shards[shard]
	if p := x.packed[shard]; p != nil {
		delete(x.packed, shard)
		x.addStored(s, decompressSummaries(p.data))
	}
	return s
}

// unpackDestinations decompresses the shards that may contain a transfer to any of the given destinations.
func (x *Index) unpackDestinations(destinations []string) {
	for _, d := range destinations {
		hash := xxhash.Sum64String(d)
		for shard, p := range x.packed {
			if slices.Contains(p.outline.GetDestinations(), hash) {
				x.unpacked(shard)
			}
		}
	}
}

// packedShard identifies a still-compressed shard and the earliest position at which it may match a query; see
// [Packed.firstKey].
type packedShard struct {
	shard int
	first Cursor
}

// packedFor returns the still-compressed shards that may contain matches for q, in the order in which a traversal would
// reach them.
func (x *Index) packedFor(q *Query) (ahead []packedShard) {
	for shard, p := range x.packed {
		if key, ok := p.firstKey(q); ok {
			ahead = append(ahead, packedShard{shard, Cursor{Key: key}})
		}
	}
	slices.SortFunc(ahead, func(a, b packedShard) int { return q.Compare(a.first, b.first) })
	return ahead
}

// walk visits the entries that may match a query, in order, until visit returns false. A compressed shard is unpacked
// only when the traversal reaches the first position at which that shard could match.
func (x *Index) walk(q *Query, visit func(*Entry) bool) {
	w := walk{By: q.Order, Descending: q.Descending}
	last := q.After
	for ahead := x.packedFor(q); ; ahead = ahead[1:] {
		if last != (Cursor{}) {
			w.After = &last
		}
		more := true
		x.byTerm.narrow(x.ordered, q).each(w, func(k Kind) bool { return k.matches(q) }, func(e *Entry) bool {
			if len(ahead) > 0 && q.Compare(Cursor{Key: e.Key(q.Order)}, ahead[0].first) >= 0 {
				return false
			}
			last = PositionOf(e, q.Order)
			more = visit(e)
			return more
		})
		if !more || len(ahead) == 0 {
			return
		}
		x.unpacked(ahead[0].shard)
	}
}
