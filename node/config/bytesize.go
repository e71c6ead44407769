package config

import (
	"fmt"

	"godwit/transfer/content"
)

// ByteSize is a number of bytes. It can be used as a flag value.
type ByteSize int64

// ParseByteSize parses a size in bytes; see [content.ParseSize].
func ParseByteSize(text string) (ByteSize, error) {
	n, err := content.ParseSize(text)
	return ByteSize(n), err
}

// String formats the size so that ParseByteSize returns the same value.
func (b ByteSize) String() string {
	const units = "KMGTP"
	unit := ""
	for i := 0; i < len(units) && b != 0 && b%1024 == 0; i++ {
		b /= 1024
		unit = units[i : i+1]
	}
	return fmt.Sprintf("%d%s", int64(b), unit)
}

// Type returns the type name shown in flag help.
func (b *ByteSize) Type() string { return "size" }

// Set parses a flag value.
func (b *ByteSize) Set(text string) (err error) {
	*b, err = ParseByteSize(text)
	return err
}
