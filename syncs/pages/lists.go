package pages

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// A long path list is encoded as a SyncSpec that has only paths and checksums, and is split into pieces named
// list-<name>-<number>. The pieces do not belong to any run, so garbage collection keeps them until the sync is
// removed.
const (
	listMark = "list-"
	// pieceSize is the size in bytes of every piece except the last, which is shorter.
	pieceSize = storage.MaxRecordSize / 2
)

func pieceName(list string, number int) string { return fmt.Sprint(listMark, list, "-", number) }

// PutList durably stores a list under its [plan.List.Name]. It is idempotent.
func (s *Store) PutList(ctx context.Context, name string, list plan.List) error {
	body, err := encodeList(list)
	if err != nil {
		return s.fail("write list", name, storage.ErrInvalid, err)
	}
	for start := 0; start <= len(body); start += pieceSize {
		piece := body[start:min(start+pieceSize, len(body))]
		if err := s.create(ctx, pieceName(name, start/pieceSize), piece); err != nil {
			return err
		}
	}
	return nil
}

// encodeList converts only a few checksums at a time, to save memory. Concatenated messages decode as one.
func encodeList(list plan.List) ([]byte, error) {
	const pathOverhead, checksumOverhead = 3, 16 // tags, lengths and the algorithm
	options := proto.MarshalOptions{Deterministic: true}
	body := make([]byte, 0, list.Size()+pathOverhead*len(list.Files)+checksumOverhead*len(list.Checksums))
	body, err := options.MarshalAppend(body, &recordpb.SyncSpec{Files: list.Files})
	if err != nil {
		return nil, err
	}
	sums := map[string]string{}
	for files := range slices.Chunk(list.ChecksumPaths(), 1000) {
		clear(sums)
		for _, file := range files {
			sums[file] = list.Checksums[file].String()
		}
		if body, err = options.MarshalAppend(body, &recordpb.SyncSpec{Checksums: sums}); err != nil {
			return nil, err
		}
	}
	return body, nil
}

// Lists loads the stored lists named by the keys of wanted. See [IsLost] for its errors.
func (s *Store) Lists(ctx context.Context, wanted map[string]plan.List) (_ map[string]plan.List, err error) {
	lists := map[string]plan.List{}
	for name := range wanted {
		if lists[name], err = s.readList(ctx, name); err != nil {
			return nil, err
		}
	}
	return lists, nil
}

func (s *Store) readList(ctx context.Context, name string) (plan.List, error) {
	var body []byte
	for number := 0; len(body) == number*pieceSize; number++ {
		piece, err := s.objects.Get(ctx, s.prefix+pieceName(name, number))
		if err != nil {
			return plan.List{}, err
		}
		body = append(body, piece.Body...)
	}
	m := &recordpb.SyncSpec{}
	err := proto.Unmarshal(body, m)
	list := plan.List{Files: m.GetFiles()}
	if len(m.GetChecksums()) > 0 {
		list.Checksums = make(map[string]content.Checksum, len(m.GetChecksums()))
	}
	for file, text := range m.GetChecksums() {
		algorithm, digits, _ := strings.Cut(text, ":")
		list.Checksums[file] = content.Checksum{Algorithm: algorithm, Digits: digits}
	}
	if err != nil || list.Name() != name {
		return plan.List{}, s.fail("read list", name, storage.ErrCorrupt, errors.New("content does not match the hash in the file name"))
	}
	return list, nil
}

// RemoveList removes a list, which must not be referenced by any record.
func (s *Store) RemoveList(ctx context.Context, name string) error {
	return s.removeIf(ctx, func(piece string) bool { return strings.HasPrefix(piece, listMark+name) })
}
