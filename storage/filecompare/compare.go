// Package filecompare checks whether two files have the same content. It only collects the data that
// package evidence requests; that package makes the decision.
//
// See docs/adr/copying.md for the design rationale.
package filecompare

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// Comparison describes a comparison of two files; see [evidence.Question] for the fields.
type Comparison struct {
	Need         evidence.Strength
	Budget       evidence.Budget
	Source, Copy *File
	Now          time.Time
	WithinStore  bool
}

// Run stats and reads the two files as needed to reach a result, and stores what it learns in c.Source and c.Copy. If a
// file cannot be read, Run sets its Failed field and returns the error.
func (c Comparison) Run(ctx context.Context) (evidence.Result, error) {
	for {
		step := evidence.Judge(&evidence.Question{
			Need:        c.Need,
			Budget:      c.Budget,
			Source:      c.Source.File,
			Copy:        c.Copy.File,
			Now:         c.Now,
			WithinStore: c.WithinStore,
		})
		f := c.Source
		if step.OnCopy {
			f = c.Copy
		}
		var err error
		switch step.Action {
		case evidence.Done:
			return step.Result, nil
		case evidence.Describe:
			f.describe(ctx)
		case evidence.Read:
			err = f.test(ctx, step.Test)
		case evidence.Hash:
			err = f.hash(ctx)
		}
		if err != nil {
			f.Failed = true
			return evidence.Unknown, err
		}
	}
}

// CRC64 returns the CRC-64/NVME shared by two identical files, if it is known for either of them.
func (c Comparison) CRC64() (crc uint64, known bool) {
	if c.Source.HasCRC64 {
		return c.Source.CRC64, true
	}
	return c.Copy.CRC64, c.Copy.HasCRC64
}

// describe fetches an object's checksums from its bucket. If that fails, the object is compared without them.
func (f *File) describe(ctx context.Context) {
	f.Describable = false
	info, err := f.backend.Stat(ctx, f.at)
	if now := info.Version(); err == nil && f.version.Same(&now) {
		f.Learn(info)
	}
}

// test reads the file to compute its checksums. If sum is not the zero value, it also records whether the content
// matches sum.
func (f *File) test(ctx context.Context, sum content.Checksum) error {
	if sum.Algorithm == "" {
		return f.read(ctx, io.Discard)
	}
	proof := content.NewProof(sum, f.Size)
	if err := f.read(ctx, proof); err != nil {
		return err
	}
	if proof.Holds() {
		f.Add(sum, evidence.Computed)
	} else {
		f.Refuted = append(f.Refuted, sum)
	}
	return nil
}

func (f *File) hash(ctx context.Context) error {
	h := sha256.New()
	if err := f.read(ctx, h); err != nil {
		return err
	}
	f.replace(content.Checksum{Algorithm: "sha256", Digits: hex.EncodeToString(h.Sum(nil))})
	return nil
}

func (f *File) read(ctx context.Context, w io.Writer) error {
	crc, size, err := f.ReadTo(ctx, w)
	if err != nil {
		return err
	}
	f.NoteRead(crc, size)
	return nil
}

// NoteRead records the checksum and size of a file that was just read in full.
func (f *File) NoteRead(crc uint64, size int64) {
	f.Size = size
	f.Read = true
	f.SetCRC64(crc)
}

// replace records a computed checksum, replacing any earlier computed one with the same algorithm.
func (f *File) replace(sum content.Checksum) {
	f.Sums = slices.DeleteFunc(f.Sums, func(s evidence.Sum) bool {
		return s.Origin == evidence.Computed && s.Algorithm == sum.Algorithm
	})
	f.Add(sum, evidence.Computed)
}
