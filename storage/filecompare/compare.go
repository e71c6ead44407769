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

// Comparison is a question about two files; see [evidence.Question] for the other fields.
type Comparison struct {
	Need         evidence.Strength
	Budget       evidence.Budget
	Source, Copy *File
	Now          time.Time
	WithinStore  bool
}

// Run describes and reads the files until there is a verdict, and records in them what it has learned. If a
// file cannot be read, Run sets its field Failed and returns the error.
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

// CRC64 returns the CRC-64/NVME of two equal files, if that of either is known.
func (c Comparison) CRC64() (crc uint64, known bool) {
	if c.Source.HasCRC64 {
		return c.Source.CRC64, true
	}
	return c.Copy.CRC64, c.Copy.HasCRC64
}

// describe asks a bucket about an object. If the bucket does not tell, the object is compared without its
// checksums.
func (f *File) describe(ctx context.Context) {
	f.Describable = false
	info, err := f.backend.Stat(ctx, f.at)
	if now := info.Version(); err == nil && f.version.Same(&now) {
		f.Learn(info)
	}
}

// test reads the file, and confirms or refutes a checksum unless that is the zero value.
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

// NoteRead records that the file has just been read to its end.
func (f *File) NoteRead(crc uint64, size int64) {
	f.Size = size
	f.Read = true
	f.SetCRC64(crc)
}

// replace records a computed checksum in place of an earlier one in its algorithm.
func (f *File) replace(sum content.Checksum) {
	f.Sums = slices.DeleteFunc(f.Sums, func(s evidence.Sum) bool {
		return s.Origin == evidence.Computed && s.Algorithm == sum.Algorithm
	})
	f.Add(sum, evidence.Computed)
}
