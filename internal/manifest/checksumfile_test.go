package manifest

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"godwit/internal/costtest"
)

func TestChecksumFile(t *testing.T) {
	other := strings.Repeat("0b", 32)
	for want, files := range map[string][]string{
		"sha256:SHA256HEX": {
			"SHA256HEX  x.iso\n", "SHA256HEX *./dir/x.iso\r\n", "SHA256HEX\tx.iso", "SHA256HEX", "SHA256HEX  -", "SHA256HEX  other.iso", `\SHA256HEX  net\\x.iso`,
			"SHA256 (x.iso) = SHA256HEX", "SHA256(x.iso)= " + strings.ToUpper(sha256Sum.Digits), "SHA2-256(x.iso)= SHA256HEX", "SHA256 (x.iso) = SHA256B64",
			"-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n" + other + "  y.iso\nSHA256HEX  x.iso\n",
			"MD5 (x.iso) = MD5HEX\nSHA3-256 (x.iso) = " + other + "\nSHA256 (x.iso) = SHA256HEX",
			"# BLAKE2S HASH\n" + other + "  x.iso\n# SHA256 HASH\nSHA256HEX  x.iso\n",
			other + "  ./net/gtk/x.iso\n" + other + "  ./x.iso\nSHA256HEX  ./net/x.iso\n" + other + "  old/net/x.iso",
			other + "  ./gtk/x.iso\nSHA256HEX  ./x.iso",
			"DIST x.iso 7 BLAKE2S " + other + " SHA256 SHA256HEX\n", "x.iso\tSHA256HEX", "x.iso: SHA256HEX",
			"\r\nAlgorithm  Hash  Path\r\n---------  ----  ----\r\nSHA256     " + strings.ToUpper(sha256Sum.Digits) + "   C:\\My Files\\x.iso   \r\n",
			`"SHA256","SHA256HEX","C:\x.iso"`, "Algorithm : SHA256\r\nHash      : SHA256HEX\r\nPath      : C:\\x.iso\r\n",
		},
		"":        {"SHA256HEX  y.iso", "<html>", "BLAKE3 (x.iso) = SHA256HEX"},
		"invalid": {"SHA256HEX  a/x.iso\n" + other + "  b/x.iso"},
	} {
		for _, text := range files {
			file, err := ParseChecksumFile([]byte(expand(text)), nil)
			sums, invalid := file.Find("http://h/images/net/x.iso?sig=1", "file:///d/other.iso")
			got := sums.Strongest().String()
			if invalid != nil {
				got = "invalid"
			}
			if err != nil || got != expand(want) {
				t.Errorf("the checksum that Find takes from %q is %q (ParseChecksumFile: %v), want %q and no error",
					text, got, err, expand(want))
			}
		}
	}
}

func TestCommonNameIsNotComparedWithEachLine(t *testing.T) {
	const folders = 200
	digits := func(n int) string { return fmt.Sprintf("%064x", n) }
	text := digits(folders) + "  x\n" + digits(folders+1) + "  /old/7/raw/x\n"
	for n := range folders {
		text += fmt.Sprintf("%s  ./%d/raw/x\n", digits(n), n)
	}
	file, err := ParseChecksumFile([]byte(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	want := func(folder string, n int) {
		if sums, e := file.Find("http://h/"+folder+"/x", "file:///d/x"); e != nil || sums.Strongest().Digits != digits(n) {
			t.Errorf("in %s: got %v (%v), want the checksum %x", folder, sums, e, n)
		}
	}
	want("other", folders)
	want("old/7/raw", folders+1)
	before := costtest.Allocated()
	for n := range folders {
		want(fmt.Sprintf("set/%d/raw", n), n)
	}
	costtest.Allocated().Since(before).Check(t, folders, costtest.Allocations{Count: 50, Bytes: 3000})
}

func TestTruncatedTableOfPowerShell(t *testing.T) {
	for _, row := range []string{`SHA256 SHA256HEX C:\Users\a...`, `SHA512 SHA256HEX… C:\x.iso`} {
		if _, err := ParseChecksumFile([]byte(expand(row)), nil); err == nil || !strings.Contains(err.Error(), "truncated") {
			t.Errorf(`ParseChecksumFile(%q): error %v, want one that says "truncated"`, row, err)
		}
	}
}

func FuzzParseChecksumFile(f *testing.F) {
	f.Add(expand("# MD5 HASH\nMD5HEX  a/x\nSHA256 (x) = SHA256HEX\n"))
	f.Fuzz(func(t *testing.T, text string) {
		file, _ := ParseChecksumFile([]byte(text), nil)
		sums, _ := file.Find("http://h/a/x", "file:///x")
		for _, sum := range sums {
			if algorithmsBySize[len(sum.Digits)/2] != sum.Algorithm {
				t.Fatalf("Find takes the checksum %v from %q, want the algorithm %q for that length",
					sum, text, algorithmsBySize[len(sum.Digits)/2])
			}
		}
	})
}

func TestChecksumFileStopsAtTooManyPaths(t *testing.T) {
	tooMany := errors.New("too many")
	check := func(paths int) error {
		if paths > 2 {
			return tooMany
		}
		return nil
	}
	for text, want := range map[string]error{
		"MD5HEX  a\nSHA256HEX  a\n# note\nMD5HEX  b\nMD5HEX  ./b\n":   nil,
		"MD5HEX  1/a\nMD5HEX  2/a\nMD5HEX  3/a\nMD5 MD5HEX... unread": tooMany,
	} {
		if _, err := ParseChecksumFile([]byte(expand(text)), check); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", text, err, want)
		}
	}
}
