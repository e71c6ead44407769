package content

import (
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"godwit/transfer/errcode"
)

func TestParseChecksum(t *testing.T) {
	digits := strings.Repeat("0a", 32)
	for in, want := range map[string]string{
		digits: digits, strings.ToUpper(digits): digits, "sha256:" + digits: digits, "SHA-256=" + digits: digits,
		digits[1:]: "", digits + "0": "", "": "", "md5:" + digits[:32]: "", "sha256:": "", "crc32:" + digits: "",
		"g" + digits[1:]: "", "sha256:" + digits + ",sha256:" + digits: "",
		"47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=": "",
	} {
		got, err := ParseChecksum(in)
		if got != want || (err == nil) != (want != "") || (err != nil && err.Code != errcode.Checksum) {
			t.Errorf("%q: got %q (%v)", in, got, err)
		}
	}
}

func FuzzParseChecksum(f *testing.F) {
	for _, s := range []string{strings.Repeat("0A", 32), "sha256:" + strings.Repeat("f", 64), "sha-256=", "md5:x", "::"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		got, err := ParseChecksum(s)
		if err != nil {
			return
		}
		if again, err := ParseChecksum("sha256:" + got); err != nil || again != got || len(got) != 64 {
			t.Fatalf("%q becomes %q, which becomes %q (%v)", s, got, again, err)
		}
	})
}

func TestReadChecksumSpellings(t *testing.T) {
	sum := sha512.Sum384([]byte("godwit"))
	want := Checksum{"sha384", hex.EncodeToString(sum[:])}
	for _, text := range []string{
		want.Digits, "SHA-384=" + want.Digits, "sha384-" + want.Digits,
		"sha384-" + base64.StdEncoding.EncodeToString(sum[:]), "sha384:" + base64.URLEncoding.EncodeToString(sum[:]),
	} {
		if got, err := ReadChecksum(text); err != nil || got != want {
			t.Errorf("ReadChecksum(%q) = %v, %v; want %v, nil", text, got, err, want)
		}
	}
	// 64 hexadecimal digits are also Base64 of 48 bytes.
	if got, err := ReadChecksum("sha384-" + want.Digits[:64]); err == nil {
		t.Errorf("a truncated digest was read as %v", got)
	}
	d := NewDigester("sha384")
	_, _ = d.Write([]byte("god"))
	resumed := NewDigester("sha384")
	restored := resumed.Restore(d.State())
	_, _ = resumed.Write([]byte("wit"))
	if got := resumed.Sum(); !restored || got != want.Digits {
		t.Errorf("computed %s, restored %t", got, restored)
	}
}

func TestChecksumsAdd(t *testing.T) {
	md5 := Checksum{"md5", "01"}
	sha256 := Checksum{"sha256", "02"}
	sha384 := Checksum{"sha384", "03"}
	got, err := Checksums{}.Add(md5, sha384, sha256, md5)
	if err != nil || !slices.Equal(got, Checksums{sha384, sha256, md5}) || got.Strongest() != sha384 {
		t.Fatalf("Add(md5, sha384, sha256, md5) = %v, %v; want sha384 as the strongest, then sha256 and md5, nil", got, err)
	}
	if _, err := got.Add(Checksum{"md5", "04"}); err == nil || err.Code != errcode.Mismatch {
		t.Errorf("two different MD5 digests: %v", err)
	}
}
