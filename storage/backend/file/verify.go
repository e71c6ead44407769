package file

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"slices"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/place"
)

// ListParts implements [backend.PartWriter]. If the file system was remounted since the parts were written, it verifies
// the parts that are not durable and omits damaged ones.
func (o *Backend) ListParts(ctx context.Context, up backend.Upload) (_ []backend.Part, err error) {
	const op = "list parts"
	defer o.convert(up.Name, &err)
	ctx, err = o.permit(ctx, backend.Read, place.FileURL(up.Name))
	if err != nil {
		return nil, err
	}
	p, f, err := o.openPartial(ctx, op, up, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	defer f.Close()
	o.trimClusters(p, up.ID)
	known, err := o.readJournal(p, f, up.ID)
	if err != nil {
		return nil, noUpload(op, up, err)
	}
	parts, err := o.intact(ctx, f, known.all(), known.durableParts())
	if err != nil {
		return nil, disk.Error(op, up.Name, storage.ErrUnavailable, err)
	}
	if err := o.correctJournal(p, f, up.ID, known.all(), parts); err != nil {
		return nil, o.fail(op, up.Name, err)
	}
	if known.remounted {
		// Record the current mount in the file's attributes. If the transfer later moves back to the previous machine,
		// that machine will then know to verify the parts written by this one.
		o.markDurable(f, int64(known.durableBytes))
	}
	return parts, nil
}

// correctJournal appends a corrected entry for each part whose newest entry does not match the file. This is necessary
// because the next sync marks all entries as durable.
func (o *Backend) correctJournal(p *objectFolder, f *os.File, id string, journal, intact []backend.Part) error {
	newest := map[int]backend.Part{}
	found := map[int]backend.Part{}
	for _, part := range journal {
		newest[part.Number] = part
	}
	for _, part := range intact {
		found[part.Number] = part
	}
	for number, part := range newest {
		there, ok := found[number]
		if !ok {
			there = backend.Part{Number: number, Offset: part.Offset}
		}
		staysAbsent := !ok && part.Size == 0
		if there == part || staysAbsent {
			continue
		}
		if err := o.addEntry(p, f, id, there); err != nil {
			return err
		}
	}
	return nil
}

// intact returns, in order, the parts whose bytes match the journal. If several entries match for
// one part, it chooses the longest, and among equally long entries the newest. The parts in trusted
// are accepted without being read.
func (o *Backend) intact(ctx context.Context, f *os.File, journal []backend.Part, trusted map[int]backend.Part) ([]backend.Part, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	buf, err := o.buffers.Get(ctx, backend.StreamBuffer)
	if err != nil {
		return nil, err
	}
	defer o.buffers.Put(buf)
	tried := make(map[backend.Part]bool, len(journal))
	found := make(map[int]bool, len(journal))
	journal = slices.Clone(journal)
	slices.Reverse(journal)
	slices.SortStableFunc(journal, func(a, b backend.Part) int { return cmp.Compare(b.Size, a.Size) })
	var parts []backend.Part
	for _, part := range journal {
		if found[part.Number] || tried[part] || part.Size == 0 {
			continue
		}
		tried[part] = true
		if trusted[part.Number] != part || part.Offset+part.Size > info.Size() {
			sum, err := checksum(ctx, io.NewSectionReader(f, part.Offset, part.Size), buf)
			if err != nil {
				return nil, err
			}
			if sum != (contentSum{part.Size, part.CRC64}) {
				continue
			}
		}
		found[part.Number] = true
		parts = append(parts, part)
	}
	slices.SortFunc(parts, func(a, b backend.Part) int { return a.Number - b.Number })
	return parts, nil
}

// contentSum holds the length in bytes and the CRC-64/NVME of some data.
type contentSum struct {
	size int64
	crc  uint64
}

// checksum reads r until EOF, using buf, and returns its length and CRC.
func checksum(ctx context.Context, r io.Reader, buf []byte) (contentSum, error) {
	var sum contentSum
	for {
		if err := ctx.Err(); err != nil {
			return contentSum{}, err
		}
		n, err := r.Read(buf)
		sum.crc = crc64nvme.Update(sum.crc, buf[:n])
		sum.size += int64(n)
		if errors.Is(err, io.EOF) {
			return sum, nil
		}
		if err != nil {
			return contentSum{}, err
		}
	}
}

// checkParts verifies parts without reading their data. The parts must be ordered, contiguous and present in the
// journal, and must add up to the object's size and checksum. It returns any parts that were superseded by a newer
// journal entry, since their data may have been overwritten.
func checkParts(op, name string, parts, journal []backend.Part, opts backend.CompleteOptions) (unverified []backend.Part, err error) {
	stored := make(map[backend.Part]bool, len(journal))
	newest := make(map[int]backend.Part, len(journal))
	for _, part := range journal {
		stored[part] = true
		newest[part.Number] = part
	}
	var sum contentSum
	for _, part := range parts {
		if !stored[part] || part.Offset != sum.size {
			return nil, &storage.Error{Op: op, Name: name, Kind: backend.ErrPartLost}
		}
		if newest[part.Number] != part {
			unverified = append(unverified, part)
		}
		sum.crc = backend.CombineCRC64(sum.crc, part.CRC64, part.Size)
		sum.size += part.Size
	}
	if sum != (contentSum{opts.Size, opts.CRC64}) {
		return nil, &storage.Error{
			Op:   op,
			Name: name,
			Kind: storage.ErrCorrupt,
			Err:  errors.New("parts do not match the object's size or checksum"),
		}
	}
	return unverified, nil
}
