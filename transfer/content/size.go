package content

import (
	"errors"
	"math/big"
	"strings"

	"godwit/internal/lazyregexp"
)

// UnknownSize is used when the number of bytes is not known.
const UnknownSize int64 = -1

// ErrSize is the error for a malformed size. It describes the valid format.
var ErrSize = errors.New("must be a size such as 1048576, 256M or 1.5GiB, in powers of 1024")

// units lists the size suffixes, in increasing powers of 1024.
const units = "KMGTP"

var sizePattern = lazyregexp.New(`^([0-9]{1,19})(\.[0-9]{1,9})?(?:([KMGTPkmgtp])i?)?[Bb]?$`)

// ParseSize reads a number of bytes: "512", "64K", "1.5GiB". A fraction of a byte is
// dropped. It fails with [ErrSize].
func ParseSize(text string) (int64, error) {
	m := sizePattern().FindStringSubmatch(text)
	if m == nil {
		return 0, ErrSize
	}
	value, _ := new(big.Rat).SetString(m[1] + m[2])
	if m[3] != "" {
		power := strings.Index(units, strings.ToUpper(m[3])) + 1
		value.Mul(value, new(big.Rat).SetInt(new(big.Int).Lsh(big.NewInt(1), uint(10*power))))
	}
	n := new(big.Int).Quo(value.Num(), value.Denom())
	if !n.IsInt64() {
		return 0, ErrSize
	}
	return n.Int64(), nil
}
