package filecopy_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

func TestLoadReturnsOnlyWholeContent(t *testing.T) {
	md5 := content.Checksum{Algorithm: "md5", Digits: "900150983cd24fb0d6963f7d28e17f72"} // of "abc"
	crc := crc64nvme.Checksum([]byte("abc"))
	cut := &errcode.Error{Code: errcode.Reset, Err: io.EOF}
	for name, c := range map[string]struct {
		body string
		// end, if not nil, replaces io.EOF.
		end  error
		size int64
		sum  content.Checksum
		want errcode.Code
	}{
		"whole":                {body: "abc", size: 3},
		"empty":                {},
		"right MD5":            {body: "abc", size: 3, sum: md5},
		"right CRC":            {body: "abc", size: 3, sum: content.CRC64Checksum(crc)},
		"wrong MD5":            {body: "abd", size: 3, sum: md5, want: errcode.Mismatch},
		"wrong CRC":            {body: "abd", size: 3, sum: content.CRC64Checksum(crc), want: errcode.Mismatch},
		"shorter":              {body: "ab", size: 3, want: errcode.SourceChanged},
		"longer":               {body: "abcd", size: 3, want: errcode.SourceChanged},
		"no longer empty":      {body: "a", want: errcode.SourceChanged},
		"end is not confirmed": {body: "abc", size: 3, end: cut, want: errcode.Reset},
	} {
		t.Run(name, func(t *testing.T) {
			var body io.Reader = strings.NewReader(c.body)
			if c.end != nil {
				body = io.MultiReader(body, iotest.ErrReader(c.end))
			}
			r := filecopy.NewReader(iotest.OneByteReader(body), c.size)
			r.Expect(c.sum)
			pool := backend.NewBufferPool(1 << 20)
			file, err := filecopy.Load(t.Context(), pool, r)
			switch {
			case c.want != "":
				if !errcode.Has(err, c.want) {
					t.Errorf("got %v, want %s", err, c.want)
				}
			case err != nil:
				t.Error(err)
			case file.Bytes() == nil, string(file.Bytes()) != c.body:
				t.Errorf("got %#v", file.Bytes())
			case file.CRC64() != crc64nvme.Checksum([]byte(c.body)):
				t.Errorf("got the checksum %x", file.CRC64())
			}
			file.Release()
			file.Release()
			if n := pool.InUse(); n != 0 {
				t.Errorf("%d bytes are in use", n)
			}
		})
	}
}

func TestLoadDoesNotReadWhatItCannotHold(t *testing.T) {
	for _, size := range []int64{content.UnknownSize, 1<<20 + 1} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			r := filecopy.NewReader(strings.NewReader("abc"), size)
			_, err := filecopy.Load(t.Context(), backend.NewBufferPool(1<<20), r)
			if !errors.Is(err, filecopy.ErrTooLarge) || r.Len() > 0 {
				t.Errorf("got %v after %d bytes", err, r.Len())
			}
		})
	}
}
