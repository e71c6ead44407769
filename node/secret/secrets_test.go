package secret

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"godwit/actors/record"
	_ "godwit/internal/seedtest"
	"godwit/transfer/errcode"
)

func testSealer(t testing.TB, fill byte) *Sealer {
	t.Helper()
	s, err := NewSealer(bytes.Repeat([]byte{fill}, KeySize))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSealerOpensWhatItSealed(t *testing.T) {
	s := testSealer(t, 1)
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.String().Draw(t, "name")
		plain := rapid.SliceOf(rapid.Byte()).Draw(t, "plain")
		sealed, err := s.Seal(name, plain)
		if err != nil {
			t.Fatal(err)
		}
		got, err := s.Open(name, sealed)
		if err != nil || !bytes.Equal(got, plain) {
			t.Fatalf("Open = %x, %v; want %x", got, err, plain)
		}
		if len(plain) >= 8 && bytes.Contains(sealed, plain) {
			t.Fatal("the plain text shows in the sealed one")
		}
	})
}

func TestSealerNeverRepeatsItself(t *testing.T) {
	s := testSealer(t, 1)
	a, _ := s.Seal("n", []byte("same"))
	b, _ := s.Seal("n", []byte("same"))
	if bytes.Equal(a, b) {
		t.Fatal("two seals of one text are equal: the nonce was used twice")
	}
}

func TestSealerRefuses(t *testing.T) {
	s := testSealer(t, 1)
	sealed, err := s.Seal("shards/001/t/a", []byte("secret"))
	if err != nil {
		t.Fatal(err)
	}
	flip := func(i int) []byte {
		out := bytes.Clone(sealed)
		out[i] ^= 1
		return out
	}
	tests := map[string]struct {
		sealer *Sealer
		name   string
		sealed []byte
		says   string
	}{
		"another record":   {s, "shards/001/t/b", sealed, "another record"},
		"another key":      {testSealer(t, 2), "shards/001/t/a", sealed, "unknown key"},
		"changed key id":   {s, "shards/001/t/a", flip(1), "unknown key"},
		"changed version":  {s, "shards/001/t/a", flip(0), "format"},
		"changed nonce":    {s, "shards/001/t/a", flip(sealHeader), "corrupt"},
		"changed last bit": {s, "shards/001/t/a", flip(len(sealed) - 1), "corrupt"},
		"truncated":        {s, "shards/001/t/a", sealed[:len(sealed)-1], "corrupt"},
		"empty":            {s, "shards/001/t/a", nil, "too short"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := tt.sealer.Open(tt.name, tt.sealed)
			if e, ok := errors.AsType[*errcode.Error](err); !ok || e.Code != errcode.StoreCorrupt || !strings.Contains(e.Message, tt.says) {
				t.Fatalf("Open = %v, want store.corrupt with %q", err, tt.says)
			}
		})
	}
}

func TestSealerHidesItsKey(t *testing.T) {
	s := testSealer(t, 'k')
	for _, format := range []string{"%v", "%+v", "%#v", "%s"} {
		if out := fmt.Sprintf(format, s); out != "[sealer]" {
			t.Errorf("%s prints %q", format, out)
		}
	}
}

func FuzzSealerOpen(f *testing.F) {
	s := testSealer(f, 1)
	good, _ := s.Seal("name", []byte("secret"))
	f.Add("name", good)
	f.Add("name", good[:sealHeader+nonceSize+tagSize])
	f.Add("", []byte{sealVersion})
	f.Fuzz(func(t *testing.T, name string, sealed []byte) {
		plain, err := s.Open(name, sealed)
		if err != nil {
			return
		}
		// Compare the plaintext instead of the sealed bytes, because each fuzz worker is a separate
		// process that seals the seeds with its own nonces.
		if name != "name" || string(plain) != "secret" {
			t.Fatalf("a forged secret opened: %q %x", name, sealed)
		}
	})
}

func TestParseKey(t *testing.T) {
	key := bytes.Repeat([]byte{0xfb, 7}, KeySize/2)
	good := map[string][]byte{
		"raw":        key,
		"hex":        []byte(hex.EncodeToString(key) + "\n"),
		"base64":     []byte(base64.StdEncoding.EncodeToString(key)),
		"base64 url": []byte("  " + base64.RawURLEncoding.EncodeToString(key) + "\r\n"),
		"commented":  []byte("\ufeff# of the cluster\r\n\r\n" + hex.EncodeToString(key) + "\r\n"),
		"broken":     []byte(hex.EncodeToString(key[:30]) + "\n" + hex.EncodeToString(key[30:]) + "\n"),
	}
	for name, content := range good {
		if got, err := parseKey(content); err != nil || !bytes.Equal(got, key) {
			t.Errorf("%s: parseKey = %x, %v; want %x, nil", name, got, err, key)
		}
	}
	for _, content := range []string{"", "short", strings.Repeat("a", 31), strings.Repeat("0", 62), strings.Repeat("z", 64)} {
		if _, err := parseKey([]byte(content)); err == nil {
			t.Errorf("%q was taken for a key", content)
		} else if content != "" && strings.Contains(err.Error(), content) {
			t.Errorf("the error repeats the content: %v", err)
		}
	}
}

func TestParseKeys(t *testing.T) {
	a := bytes.Repeat([]byte{0xfb}, KeySize)
	b := bytes.Repeat([]byte{7}, KeySize)
	hexA := hex.EncodeToString(a)
	base64B := base64.StdEncoding.EncodeToString(b)
	for content, want := range map[string][][]byte{
		string(a):                           {a},
		hexA[:60] + "\n" + hexA[60:] + "\n": {a},
		hexA + "\n" + base64B:               {a, b},
		"\ufeff" + base64B + "\r\n\r\n# old\r\n " + hexA + "\r\n": {b, a},
		"\ufeff" + hexA + "\r\n\ufeff" + base64B + "\r\n":         {a, b},
	} {
		if got, err := parseKeys([]byte(content)); err != nil || !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("parseKeys(%q) = %x, %v; want %x, nil", content, got, err, want)
		}
	}
	for content, want := range map[string]string{
		"# none\n":                "must contain a 32-byte key",
		hexA + base64B:            "key 1:",
		hexA + "\n" + base64B[1:]: "key 2:",
		string(a) + "\n" + hexA:   "raw key",
	} {
		if _, err := parseKeys([]byte(content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", content, err, want)
		}
	}
}

func FuzzParseKeys(f *testing.F) {
	f.Add([]byte(strings.Repeat(strings.Repeat("0", 2*KeySize)+"\r\n", 2)))
	f.Fuzz(func(t *testing.T, content []byte) {
		if keys, err := parseKeys(content); err == nil {
			if _, err := NewSealer(keys...); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestRemovedKeyOnlyReseals(t *testing.T) {
	s := testSealer(t, 1)
	old, _ := s.Seal("n", []byte("secret"))
	s.Replace(testSealer(t, 2))
	if _, err := s.Open("n", old); !errors.Is(err, record.ErrUnknownKey) {
		t.Errorf("Open with a removed key: %v", err)
	}
	fresh, _ := s.Reseal("n", old)
	if plain, err := testSealer(t, 2).Open("n", fresh); err != nil || string(plain) != "secret" {
		t.Errorf("after Reseal: %q, %v", plain, err)
	}
	if len(s.SigningKeys()) != 1 || len(s.ResultKeys()) != 2 {
		t.Errorf("%d keys sign and %d recognize results, want 1 and 2", len(s.SigningKeys()), len(s.ResultKeys()))
	}
}

func TestKeyIsMadeOnce(t *testing.T) {
	dir := t.TempDir()
	keys := make([][]byte, 8)
	var wg sync.WaitGroup
	for i := range keys {
		wg.Go(func() {
			sealer, err := LoadSealer("", dir)
			if err != nil {
				t.Error(err)
				return
			}
			keys[i] = sealer.ResultKeys()[0]
		})
	}
	wg.Wait()
	for _, key := range keys {
		if len(key) != KeySize || !bytes.Equal(key, keys[0]) {
			t.Fatal("processes that started together have different keys")
		}
	}
	info, err := os.Stat(filepath.Join(dir, KeyFile))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("key file: %v, %v", info.Mode(), err)
	}
	entries, _ := os.ReadDir(dir)
	if len(entries) != 1 {
		t.Fatalf("something was left behind: %v", entries)
	}
}

func TestKeyThatOthersCanReadIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, make([]byte, KeySize), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, mode := range []os.FileMode{0o640, 0o604, 0o620} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		if _, err := LoadSealer(path, ""); !errors.Is(err, errPermissions) {
			t.Errorf("mode %04o: %v", mode, err)
		}
	}
}

func TestGroupAccessIsRemovedOnlyFromGeneratedKey(t *testing.T) {
	for name, tc := range map[string]struct {
		mode, want     os.FileMode
		link, supplied bool
	}{
		"after fsGroup":      {mode: 0o660, want: 0o600},
		"read-only":          {mode: 0o440, want: 0o400},
		"readable by anyone": {mode: 0o664, want: 0o664},
		"link":               {mode: 0o660, want: 0o660, link: true},
		"named by the user":  {mode: 0o660, want: 0o660, supplied: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, KeyFile)
			_, err := LoadSealer("", dir)
			if tc.link {
				err = errors.Join(err, os.Rename(path, path+".own"), os.Symlink(path+".own", path))
			}
			if err := errors.Join(err, os.Chmod(path, tc.mode)); err != nil {
				t.Fatal(err)
			}
			var supplied string
			if tc.supplied {
				supplied = path
			}
			_, err = LoadSealer(supplied, dir)
			if refused := tc.mode == tc.want; errors.Is(err, errPermissions) != refused || (err != nil) != refused {
				t.Errorf("LoadSealer: %v, want a refusal: %t", err, refused)
			}
			if info, err := os.Stat(path); err != nil || info.Mode() != tc.want {
				t.Errorf("Stat = %v, %v; want mode %04o", info, err, tc.want)
			}
		})
	}
}

// TestGroupMayReadFilesOfRoot covers the files of a mounted Kubernetes Secret and of systemd's
// LoadCredential=, which belong to root and are readable by the group of the service.
func TestGroupMayReadFilesOfRoot(t *testing.T) {
	for _, c := range []struct {
		forbidden   os.FileMode
		ownedByRoot bool
		self        int
		want        os.FileMode
	}{
		{GroupAndOtherBits, false, 1000, 0o077},
		{GroupAndOtherBits, true, 0, 0o077},
		{GroupAndOtherBits, true, 1000, 0o037},
		{OtherBits, true, 1000, 0o007},
	} {
		if got := forbiddenBits(c.forbidden, c.ownedByRoot, c.self); got != c.want {
			t.Errorf("%04o, owned by root: %v, user %d: %04o, want %04o", c.forbidden, c.ownedByRoot, c.self, got, c.want)
		}
	}
}
